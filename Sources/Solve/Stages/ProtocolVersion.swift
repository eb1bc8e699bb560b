// The versions of the mesh protocol, and the oldest of them that a node needs for a piece of work.

/// A node skips fields that it does not know, so work that it would misread must never reach it
/// (Upgrading.md#protocol-versions).
package enum ProtocolVersion {
    package static let oldest: UInt32 = 1
    package static let current: UInt32 = 12
    /// The first that forwards SSH agents.
    package static let sshAgents: UInt32 = 4
    /// The first that records the writes to cache mounts, and moves them. No work requires it: the solver keeps a step from
    /// an older node unless its data is there.
    package static let cacheCopies: UInt32 = 7
    /// The first that reports queued steps, gives them back on request, and offers idle slots. No work requires it.
    package static let slotOffers: UInt32 = 8
    /// The first that takes files in compressed frames, and requests that refer to an earlier one's layers. No work requires it.
    package static let shortRequests: UInt32 = 11
    /// The first that keeps scopes apart. All work of a job with a scope requires it.
    package static let scopes: UInt32 = 12

    /// The oldest version whose nodes compute the step's key and carry it out as this one does. A field that changes the
    /// result, the key or the use of caches raises it; one that a node may ignore does not.
    package static func required(for work: StageWork, origins: StepOrigins?, ignoresCache: Bool) -> UInt32 {
        // Version 1 leaves everything below such a step out of its key, the salt included.
        let hasOwnSalt = work.needsNothingBelow && origins?.salt != nil
        return max(required(for: work), ignoresCache || hasOwnSalt ? 2 : 1)
    }

    private static func required(for work: StageWork) -> UInt32 {
        switch work {
        case .run(let run):
            if !run.ulimits.isEmpty { return 9 }
            let hasGateway = run.hosts.contains { $0.hasSuffix(":" + RunWork.hostGateway) }
            return run.mounts.map(required).reduce(run.hostname != nil ? 5 : hasGateway ? 3 : 1, max)
        case .stapel(let stapel): return stapel.protocolVersion
        case .copy(let copy):
            if case .directory = copy.source { return 6 }
            if copy.omitsSubmodules { return 6 }
            if copy.isRevised || !copy.sourceOrder.isEmpty { return 5 }
            return copy.repositories.isEmpty ? 1 : 4
        case .config, .base, .makeDirectory, .collect: return 1
        }
    }

    private static func required(for mount: RunMount) -> UInt32 {
        switch mount {
        case .bind(.directory, _, _, _), .cache(_, .directory?, _, _, _, _, _, _, _): 6
        case .bind, .cache, .tmpfs, .secret: 1
        case .temporary, .hostPath, .ssh: 4
        }
    }
}

extension Stage {
    /// The oldest version of the mesh protocol whose nodes can build it.
    package var protocolVersion: UInt32 {
        ProtocolVersion.required(for: work, origins: origins, ignoresCache: ignoresCache)
    }
}

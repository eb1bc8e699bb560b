// What a host must have for a stage.

package struct Capabilities: OptionSet, Hashable, Sendable {
    /// Part of the mesh protocol: a bit keeps its meaning.
    package let rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    package static let bash = Capabilities(rawValue: 1)
    package static let ansible = Capabilities(rawValue: 2)
    /// The host is the one that started the build. No node has this, whatever it announces.
    package static let client = Capabilities(rawValue: 4)

    package static let interpreters: Capabilities = [.bash, .ansible]

    /// The Debian packages that provide its interpreters.
    package var packages: [String] {
        [(Capabilities.bash, "bash-static"), (.ansible, "ansible-core")].filter { contains($0.0) }.map(\.1)
    }
}

extension StageWork {
    package var requiredCapabilities: Capabilities {
        let host: Capabilities = mounts.contains(where: \.needsClient) ? .client : []
        guard case .stapel(let stapel) = self, let commands = stapel.commands else { return host }
        return host.union(commands.language == .bash ? .bash : .ansible)
    }

    /// It reads and changes a `fromPath`, so a second run would not start from the same files.
    package var isStateful: Bool { mounts.contains(where: \.isHostPath) }

    /// Such a step never runs on two nodes at once.
    package var hasSecrets: Bool {
        mounts.contains { mount in
            switch mount {
            case .secret: true
            case .bind, .cache, .tmpfs, .hostPath, .ssh: false
            }
        }
    }
}

extension RunMount {
    package var isHostPath: Bool { if case .hostPath = self { true } else { false } }

    fileprivate var needsClient: Bool {
        if case .ssh(let agent, _, _, _, _) = self { agent.hasPrefix(DefaultAgentUse.clientPrefix) } else { isHostPath }
    }

    /// A `fromPath` at or below one of `cachePaths` becomes a cache of whichever host runs the stage.
    ///
    /// - Parameter cachePaths: absolute and cleaned.
    package func replacingHostPath(in cachePaths: [String]) -> RunMount {
        guard case .hostPath(let path, let target, _) = self,
            cachePaths.contains(where: { $0 == "/" || (path + "/").utf8.starts(with: ($0 + "/").utf8) })
        else { return self }
        return .cache(
            id: "fromPath " + path, from: nil, source: "/", target: target, sharing: .shared, readOnly: false,
            mode: nil,
            uid: nil, gid: nil)
    }
}

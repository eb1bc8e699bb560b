// Tells the scheduler the platforms of stages, and explains a stage whose platform no host runs (Platforms.md#placement).
import Images
import Reports
import Scheduling
import Stages

extension BuildMachine {
    /// `StageWork.platforms` of a stage. Notes in `platformFailure` when no host will ever run it.
    mutating func platformBits(of index: StageIndex) -> UInt32 {
        let needs = platforms.needs(of: images[index.image].stages[index.number])
        if carryover.hasFixedNodes, platformFailure == nil, !needs.isEmpty, !platforms.hadWorker(for: needs) {
            platformFailure = missingPlatform(for: index)
        }
        var bits: UInt32 = 0
        for need in needs {
            guard let (bit, news) = platforms.bit(of: need) else {
                platformFailure =
                    "\(title(of: index)): one build runs programs of at most \(PlatformTable.platformsMax) platforms: "
                    + "split the platforms between several builds"
                return .max
            }
            // This event has no effects.
            if let news { _ = scheduler.step(news, now: now) }
            bits |= bit
        }
        return bits
    }

    func isEmulated(_ index: StageIndex, on node: Scheduler.NodeID) -> Bool {
        platforms.mode(of: platforms.needs(of: images[index.image].stages[index.number]), on: node) == .emulated
    }

    func missingPlatform(for index: StageIndex) -> String {
        let stage = images[index.image].stages[index.number]
        let title = title(of: index)
        let platform = stage.platform?.description ?? "another platform"
        guard stage.work.process != nil else {
            return "\(title) is for \(platform), and no node that accepts work announces its platforms: upgrade a node "
                + "(see `weft mesh status`), or allow local builds with `work.here`"
        }
        let problem = "\(title) runs programs for \(platform), which "
        let isLocal = carryover.hasFixedNodes || capabilities(for: stage.work, in: index.image).contains(.client)
        guard !isLocal else {
            return problem + "this host can neither run nor emulate: install the package qemu-user-static"
                + (carryover.hasFixedNodes ? "" : ", and check `work.emulate` in the mesh config")
        }
        return problem + "no host that accepts this stage runs or may emulate: " + Self.nodeAdvice(for: platform)
    }

    /// What to do when no host of a mesh runs the platform.
    package static func nodeAdvice(for platform: String) -> String {
        "add a \(platform) node, or install the package qemu-user-static on a node and restart it (see `weft mesh status`; "
            + "`platforms.emulate` in a node's config and `work.emulate` in the client's can forbid emulation)"
    }
}

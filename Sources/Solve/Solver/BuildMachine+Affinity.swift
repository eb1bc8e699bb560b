// Keeps the stages that share a `tmp_dir` on one node, and explains stages that no host can run (StapelMounts.md).
import Scheduling
import Stages

extension BuildMachine {
    /// The node that has the work's `tmp_dir`; nil until a stage has run with it. The stages of such an image are
    /// scheduled one after the other, each when the one before is published.
    func pinnedNode(of work: StageWork) -> Scheduler.NodeID? {
        temporaryHosts.isEmpty ? nil : work.temporaryDirectories.lazy.compactMap { temporaryHosts[$0]?.node }.first
    }

    mutating func pin(_ work: StageWork, to node: Scheduler.NodeID) {
        for id in work.temporaryDirectories where temporaryHosts[id] == nil {
            temporaryHosts[id] = (node, nodeNames[node] ?? "")
        }
    }

    /// A `tmp_dir` on the client keeps its stages there, also when nodes would take them.
    func capabilities(for work: StageWork) -> Capabilities {
        work.requiredCapabilities.union(pinnedNode(of: work) == Self.ownNode ? .client : [])
    }

    /// Why the build cannot go on, after stages were ready and none ran for `waited` nanoseconds; nil to wait longer.
    func placementFailure(after waited: Int64) -> String? {
        guard waited > Self.versionWaitMax else { return nil }
        let isOverdue = waited > Self.workWaitMax
        for (index, host) in waitingPinnedStages() where isOverdue || nodeNames[host.node] == nil {
            let fate = nodeNames[host.node] == nil ? "was lost" : "no longer accepts work"
            return "\(title(of: index)) needs the tmp_dir of its image, which is on node \(host.name), and that node "
                + "\(fate): build again"
        }
        if let waiting = scheduler.unsupportedStage(of: Self.build), case .run(let index) = vertices[waiting.stage] {
            let (stage, version) = (images[index.image].stages[index.number], waiting.version)
            if waiting.lacksPlatform {
                return isOverdue || !platforms.hadWorker(for: platforms.needs(of: stage))
                    ? missingPlatform(for: index) : nil
            }
            let needs = capabilities(for: stage.work)
            if !needs.isEmpty, needs.contains(.client) || version <= newestVersion {
                return isOverdue || !seenCapabilities.contains { $0.isSuperset(of: needs) }
                    ? missingPackages(needs, for: index) : nil
            }
            if isOverdue || version > newestVersion {
                return "\(title(of: index)) needs version \(version) of the mesh protocol, which no node that accepts "
                    + "work supports: upgrade a node (see `weft mesh status`), or allow local builds with `work.here`"
                    + (needs.isEmpty ? "" : " and install \(needs.packages.joined(separator: " and ")) on this host")
            }
        }
        return isOverdue ? "no node accepts the build's stages: see `weft mesh status`" : nil
    }

    private func missingPackages(_ needs: Capabilities, for index: StageIndex) -> String {
        let packages = needs.packages.joined(separator: " and ")
        return needs.contains(.client)
            ? "\(title(of: index)) has a fromPath mount and so runs on this host, which lacks the package \(packages): "
                + "install it"
            : "\(title(of: index)) needs the package \(packages), which no host that accepts the build's work has: "
                + "install it on a node and restart the node"
    }

    private func waitingPinnedStages() -> [(StageIndex, (node: Scheduler.NodeID, name: String))] {
        guard !temporaryHosts.isEmpty else { return [] }
        return images.enumerated().filter { $0.element.phase == .building && !$0.element.hasFailed }.flatMap {
            image, state in
            state.stages.indices.compactMap { number in
                guard case .made(_?, _) = state.states[number].fate, state.states[number].result == nil,
                    let id = state.stages[number].work.temporaryDirectories.first, let host = temporaryHosts[id],
                    host.node != Self.ownNode
                else { return nil }
                return (StageIndex(image: image, number: number), host)
            }
        }
    }
}

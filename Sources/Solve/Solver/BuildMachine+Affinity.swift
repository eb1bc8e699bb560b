// What a stage needs of its host, and the error for a stage that no host can run (StapelMounts.md).
import Scheduling
import Stages

extension BuildMachine {
    /// A `tmp_dir` on the client keeps its stages there, also when nodes would take them.
    func capabilities(for work: StageWork, in image: Int) -> Capabilities {
        work.requiredCapabilities.union(temporaries.pinnedNode(of: work, in: image) == Self.ownNode ? .client : [])
    }

    /// Why the build cannot go on, after stages were ready and none ran for `waited` nanoseconds; nil to wait longer.
    func placementFailure(after waited: Int64) -> String? {
        guard waited > Self.versionWaitMax else { return nil }
        let isOverdue = waited > Self.workWaitMax
        if let waiting = scheduler.unsupportedStage(of: Self.build), case .run(let index) = vertices[waiting.stage] {
            let (stage, version) = (images[index.image].stages[index.number], waiting.version)
            if waiting.lacksPlatform {
                return isOverdue || !platforms.hadWorker(for: platforms.needs(of: stage))
                    ? missingPlatform(for: index) : nil
            }
            let needs = capabilities(for: stage.work, in: index.image)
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
}

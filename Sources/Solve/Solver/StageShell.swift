// A shell in a finished stage, on a host that can run its platform.
import Digests
package import Images
import Scheduling
package import Stages

package struct StageShell: Sendable {
    package struct NoHost: Error, CustomStringConvertible {
        package let description: String
    }

    package let content: StageContent
    fileprivate let stage: Stage
    fileprivate let index: StageIndex
    fileprivate let holders: [BlobDigest: [Scheduler.NodeID]]
    /// The best first.
    fileprivate let nodes: [NodeArrival]
    fileprivate let world: Coordinator.World

    /// Returns when the shell has ended.
    ///
    /// - Parameter image: the config that `content` comes to.
    package func open(_ image: ImageConfig) async throws {
        let order = order(image)
        let able = nodes.filter {
            PlatformTable.mode(of: order.programPlatform, on: $0.platforms, client: nodes.clientPlatform) != nil
        }
        var failure: any Error = NoHost(
            description: "no host accepts work for its platform: see `weft mesh status`")
        for node in able where node.capacity.sharesWork {
            do {
                return try await node.perform([order], introspecting: .stage, on: world.terminal, report: world.report)
                { _ in }
            } catch let refusal as any RefusedRequest { failure = refusal }
        }
        throw failure
    }

    private func order(_ image: ImageConfig) -> ExecRequest {
        let process = stage.work.process
        let config = image.config
        let work = RunWork(
            arguments: ["/bin/sh"], environment: process?.environment ?? config.environment.entries,
            proxies: process?.proxies ?? [],
            workingDirectory: process?.workingDirectory
                ?? (config.workingDirectory.isEmpty ? "/" : config.workingDirectory),
            user: process?.user ?? config.user, mounts: [], network: process?.network ?? .host,
            wantsHostNetwork: process?.wantsHostNetwork ?? false, hosts: process?.hosts ?? [], script: nil,
            scriptName: nil)
        let platform = stage.origins.map(\.platform) ?? stage.rule.platform
        return ExecRequest(
            stage: index, title: stage.title, digest: nil, work: .run(work), parent: content, sources: [:],
            isRemembered: false, origins: StepOrigins(platform: platform, below: [], sources: [:]), holders: holders)
    }
}

extension Coordinator {
    /// Called after `run`. Nil for a stage that was neither built nor found.
    package func shell(in index: StageIndex) -> StageShell? {
        guard let content = machine.content(of: index) else { return nil }
        let image = machine.images[index.image]
        func rank(_ node: NodeArrival) -> UInt32 { node.name == image.states[index.number].node ? 0 : node.id.raw + 1 }
        return StageShell(
            content: content, stage: image.stages[index.number], index: index,
            holders: machine.places.holders(of: [content]), nodes: nodes.values.sorted { rank($0) < rank($1) },
            world: world)
    }
}

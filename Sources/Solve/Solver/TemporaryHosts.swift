// Which node has the `tmp_dir` mounts of each image, and which images start again because theirs were lost.
import Scheduling
import Stages

/// Outlives the rounds of a build. Images are known by their numbers.
///
/// An image that starts again supersedes the stages that it had published. Running their commands only to refill the
/// directory would combine the layer of one run with the temporary files of another.
struct TemporaryHosts: Sendable {
    private struct Host: Sendable {
        let node: Scheduler.NodeID
        let name: String
        /// The name of the first stage that ran with a directory.
        let firstStage: String
        var directories: Set<String> = []
    }

    private struct Restart: Sendable {
        let firstStage: String
        var nodes: [Scheduler.NodeID] = []
    }

    private var hosts: [Int: Host] = [:]
    private var restarts: [Int: Restart] = [:]

    /// Those whose directories exist, ascending.
    var images: [Int] { hosts.keys.sorted() }

    func host(of image: Int) -> (node: Scheduler.NodeID, name: String)? { hosts[image].map { ($0.node, $0.name) } }

    /// The work's directories that an earlier stage has used.
    func existingDirectories(of work: StageWork, in image: Int) -> [String] {
        hosts[image].map { work.temporaryDirectories.filter($0.directories.contains) } ?? []
    }

    /// Nil for work that may run anywhere.
    func pinnedNode(of work: StageWork, in image: Int) -> Scheduler.NodeID? {
        existingDirectories(of: work, in: image).isEmpty ? nil : hosts[image]?.node
    }

    mutating func noteRun(of stage: Stage, in image: Int, on node: Scheduler.NodeID, named name: String) {
        let directories = stage.work.temporaryDirectories
        guard !directories.isEmpty else { return }
        hosts[image, default: Host(node: node, name: name, firstStage: stage.title.name)]
            .directories.formUnion(directories)
    }

    mutating func restart(_ image: Int) {
        guard let host = hosts.removeValue(forKey: image) else { return }
        restarts[image, default: Restart(firstStage: host.firstStage)].nodes.append(host.node)
    }

    /// One for each time that the image started again.
    func abandonedNodes(of image: Int) -> [Scheduler.NodeID] { restarts[image]?.nodes ?? [] }

    /// Makes the stages of a restarted image ignore the cache: a cache hit writes nothing to the new directory.
    ///
    /// - Parameter earlier: the stages that the image has already.
    func disableCache(in expansion: inout Expansion, of image: Int, after earlier: [Stage]) {
        guard let first = restarts[image]?.firstStage else { return }
        var isReached = earlier.contains { $0.title.name == first }
        for number in expansion.stages.indices where expansion.stages[number].publicity == .published {
            if expansion.stages[number].title.name == first { isReached = true }
            if isReached { expansion.stages[number].ignoresCache = true }
        }
    }
}

// Gathers what a build reads, for its provenance and for the builds that link to it.
import BuildInputs
import CommandSupport
import DockerOutputs
import Images
import Synchronization

final class FactCollector: Sendable {
    private let facts: Mutex<BuildFacts>
    private let platforms: [Platform]

    init(ref: String, options: [String: String], platforms: [Platform], builder: Platform) {
        var first = BuildFacts(builderPlatform: builder)
        (first.ref, first.options, first.startedAt) = (ref, options, Clock.milliseconds())
        facts = Mutex(first)
        self.platforms = platforms
    }

    /// As of now.
    var finished: BuildFacts {
        var all = facts.withLock { $0 }
        all.finishedAt = Clock.milliseconds()
        return all
    }

    func note(directory: String) { _ = facts.withLock { $0.localDirectories.insert(directory) } }

    func note(_ materials: Set<BuildMaterial>, target: Platform) {
        facts.withLock { $0.materials[target, default: []].formUnion(materials) }
    }

    func note(context material: BuildMaterial, isMain: Bool) {
        if isMain { facts.withLock { $0.remoteContext = material } }
        for platform in platforms { note([material], target: platform) }
    }
}

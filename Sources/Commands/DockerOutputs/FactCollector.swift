// Gathers what a build reads, for its provenance and for the builds that link to it.
package import BuildInputs
import CommandSupport
package import Dockerfiles
package import Images
import Synchronization

package final class FactCollector: Sendable {
    private let facts: Mutex<BuildFacts>
    private let platforms: [Platform]

    package init(ref: String, options: [String: String], platforms: [Platform], builder: Platform) {
        var first = BuildFacts(builderPlatform: builder)
        first.ref = ref
        first.options = options
        first.startedAt = Clock.milliseconds()
        facts = Mutex(first)
        self.platforms = platforms
    }

    /// As of now.
    package var finished: BuildFacts {
        var all = facts.withLock { $0 }
        all.finishedAt = Clock.milliseconds()
        return all
    }

    package func note(dockerfile: DockerfileSource) { facts.withLock { $0.dockerfile = dockerfile } }

    package func note(_ definition: BuildFacts.Definition, target: Platform) {
        facts.withLock { $0.definitions[target] = definition }
    }

    package func note(directory: String) { _ = facts.withLock { $0.localDirectories.insert(directory) } }

    package func note(_ materials: Set<BuildMaterial>, target: Platform) {
        facts.withLock { $0.materials[target, default: []].formUnion(materials) }
    }

    package func note(context material: BuildMaterial, isMain: Bool) {
        if isMain { facts.withLock { $0.remoteContext = material } }
        for platform in platforms { note([material], target: platform) }
    }
}

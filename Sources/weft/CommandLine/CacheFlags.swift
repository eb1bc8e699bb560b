// The flags that name remote caches.
import ArgumentParser
import DockerFlags

struct CacheFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Reuse steps from type=registry,ref=REPO:TAG or type=local,src=DIR; may be repeated.", valueName: "cache"))
    var cacheFrom: [String] = []

    @Option(
        help: ArgumentHelp(
            "Save steps to type=registry,ref=REPO:TAG or type=local,dest=DIR. With mode=max, also those of other "
                + "Dockerfile stages; with mounts=true, cache mounts; may be repeated.", valueName: "cache"))
    var cacheTo: [String] = []

    var options: RemoteCacheOptions { get throws { try RemoteCacheOptions(from: cacheFrom, to: cacheTo) } }

    func validate() throws {
        do { _ = try options } catch { throw ValidationError("\(error)") }
    }
}

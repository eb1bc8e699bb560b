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
                + "Dockerfile stages, and cache mounts; may be repeated.", valueName: "cache"))
    var cacheTo: [String] = []

    /// `validate` has refused the values that this would leave out.
    var options: RemoteCacheOptions { (try? RemoteCacheOptions(from: cacheFrom, to: cacheTo)) ?? RemoteCacheOptions() }

    func validate() throws {
        do { _ = try RemoteCacheOptions(from: cacheFrom, to: cacheTo) } catch { throw ValidationError("\(error)") }
    }
}

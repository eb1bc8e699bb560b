// Reads single files of git repositories and downloads: bake files, and the Dockerfile of `--file URL`.

package import BuildDriver
import BuildInputs
import CommandSupport
package import DockerFlags
package import DockerOutputs
import Linux
import Stages
import SystemPackage

package struct RemoteSourceReader {
    /// Half of a gRPC message; buildx itself takes 2 MiB of a download.
    private static let bytesMax = 8 << 20

    private let fetcher: ContextFetcher
    private let environment: BuildEnvironment
    private var last: (address: ContextAddress, files: FetchedContext?)?

    package init(for caller: any BuildCaller, facts: FactCollector, environment: BuildEnvironment) throws {
        self.environment = environment
        fetcher = ContextFetcher(
            DockerBuildRequest(context: .standardInput), remotes: try GitAccess(for: caller, environment).clones,
            caller: caller,
            facts: facts, environment)
    }

    /// Nil when there is no such file. A download is one file, under any name.
    package mutating func read(_ path: String, in address: ContextAddress) async throws -> [UInt8]? {
        let bytes = try await beginning(of: path, in: address)
        guard bytes?.count ?? 0 <= Self.bytesMax else {
            throw UsageError("the remote file \(path.prefix(200)) has more than \(Self.bytesMax >> 20) MiB: split it")
        }
        return bytes
    }

    /// The whole file, or more than `bytesMax` of it.
    private mutating func beginning(of path: String, in address: ContextAddress) async throws -> [UInt8]? {
        let fetcher = fetcher
        let threads = environment.threads
        if case .url(let url) = address {
            let saved = try await environment.signals.cancelling { try await fetcher.download(url, isMain: false) }
            return try await threads.run {
                try Kernel.readChunk(Handle.open(path: saved.string), count: Self.bytesMax + 1)
            }
        }
        if last?.address != address {
            last = (address, try await environment.signals.cancelling { try await fetcher.named("bake", at: address) })
        }
        return try await threads.run { [files = last?.files] in try files?.read(PathText.relative(path)) }
    }
}

// Reads single files of git repositories and downloads: bake files, and the Dockerfile of `--file URL`.

import BuildInputs
import CommandSupport
package import DockerFlags
package import DockerOutputs
import Linux
import Stages
import SystemPackage

package struct RemoteSourceReader {
    package struct File: Sendable {
        package let size: Int64
        /// At most `bytesMax`.
        package let beginning: [UInt8]
    }

    /// Half of a gRPC message; buildx itself takes 2 MiB of a download.
    package static let bytesMax = 8 << 20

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
    package mutating func read(_ path: String, in address: ContextAddress) async throws -> File? {
        let (fetcher, threads) = (fetcher, environment.threads)
        if case .url(let url) = address {
            let saved = try await environment.signals.cancelling { try await fetcher.download(url, isMain: false) }
            return try await threads.run {
                let file = try Handle.open(path: saved.string)
                return try File(
                    size: Kernel.status(of: file).size, beginning: Kernel.readChunk(file, count: Self.bytesMax))
            }
        }
        if last?.address != address {
            last = (address, try await environment.signals.cancelling { try await fetcher.named("bake", at: address) })
        }
        let bytes = try await threads.run { [files = last?.files] in try files?.read(PathText.relative(path)) }
        return bytes.map { File(size: Int64($0.count), beginning: Array($0.prefix(Self.bytesMax))) }
    }
}

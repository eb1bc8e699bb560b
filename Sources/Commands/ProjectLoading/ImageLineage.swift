// The keys under which the builds of one image are found again, on any host (MeshInternals.md#fingerprints).

package import Digests
package import DockerFlags
import DockerfileStages
import Git
package import Images
import Stages
import SystemPackage

package struct ImageLineage: Equatable, Sendable {
    /// A build is compared with those under the first name, and is kept under all.
    private let names: [[String]]
    /// Without a git remote, names such as `app` are common, and tell images apart only for one client.
    private var isOfOneClient = false
    /// Empty where it is not known.
    package let commit: String
    /// The git remote of a Docker build, without credentials. Empty where it is not known.
    private(set) var source = ""

    init(project: String, image: String, commit: String) {
        names = [["werf", project, image]]
        self.commit = commit
    }

    /// For a Docker build. Runs git where the context is a directory of this host.
    ///
    /// - Parameters:
    ///   - options: those of the frontend, as buildx sends them.
    ///   - repository: that of its first tag. The tag itself changes with each commit.
    package init(
        _ request: DockerBuildRequest, options: [String: String], repository: String?, dockerfile: [UInt8],
        caller: String, commit: String
    ) {
        var url = options["vcs:source"].map { RemoteURL($0) }
        var directory = options["vcs:localdir:context"] ?? ""
        var fileDirectory = options["vcs:localdir:dockerfile"] ?? ""
        var commit = commit
        switch request.context {
        case .directory(let path):
            guard let origin = CheckoutOrigin(of: FilePath(path)) else { break }
            url = origin.url
            commit = origin.commit
            directory = origin.path
            fileDirectory =
                request.dockerfile.flatMap { CheckoutOrigin(of: FilePath($0).removingLastComponent().pushing(".")) }?
                .path ?? directory
        case .git(let address):
            let source = try? RepositoryAddress.source(
                address, checksum: nil, keepsGitDirectory: nil, secrets: [], place: "")
            url = source.map { RemoteURL($0.url) }
            directory = source?.subdirectory ?? ""
            fileDirectory = directory
        case .caller, .standardInput, .url: break
        }
        let source = url.map { [$0.hostAndPath] + [directory, fileDirectory].map { $0 == "." ? "" : $0 } }
        let file = [options["filename"] ?? "Dockerfile", request.target ?? ""]
        let untagged = source.map { ["git"] + $0 } ?? ["text", caller, BlobDigest(of: dockerfile).hex]
        let tagged = repository.map { ["tag", $0] + (source ?? [caller, directory, fileDirectory]) }
        isOfOneClient = source == nil
        self.source = url?.publicText ?? ""
        names = [tagged, untagged].compactMap(\.self).map { $0 + file }
        self.commit = String(commit.prefix(while: \.isHexDigit).prefix(Self.commitLengthMax))
    }

    private static let commitLengthMax = 64

    package func keys(for platform: Platform, client: String) -> [BlobDigest] {
        let scope = [platform.description, isOfOneClient ? client : ""]
        return names.map { BlobDigest(of: Array(($0 + scope).joined(separator: "\0").utf8)) }
    }
}

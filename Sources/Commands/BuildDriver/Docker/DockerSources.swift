// Finds the Dockerfile, the contexts and their ignore files for `weft docker build`.
import BuildInputs
import CommandSupport
import DockerFlags
import Dockerfiles
import Git
import GoCompat
import Linux
import Stages
import SystemPackage

struct DockerSources: Sendable {
    struct File: Sendable {
        /// For messages.
        let name: String
        let bytes: [UInt8]
    }

    private static let ignoreName = ".dockerignore"
    private static let fileBytesMax = 64 << 20

    let dockerfile: File
    /// By the names of `ContentSource.directory`.
    private(set) var directories: [String: DirectorySpec] = [:]

    init(_ request: DockerBuildRequest, from fetcher: ContextFetcher, caller: (any BuildCaller)?) async throws {
        let piped =
            if let caller {
                try await caller.dockerfile().map(File.init)
            } else {
                request.dockerfile == "-" ? try Self.unnamed(at: await fetcher.standardInput()) : nil
            }
        let main: DirectorySpec?
        switch try await fetcher.main() {
        case .withCaller:
            guard let piped else { throw UsageError("the caller sent no Dockerfile") }
            (dockerfile, main) = (piped, nil)
        case .local(let root):
            (dockerfile, main) = try Self.local(root, dockerfile: request.dockerfile, piped: piped)
        case .fetched(let root):
            // As in BuildKit, whoever made the archive or the commit has chosen its files.
            main = try Self.spec(root, ignore: nil)
            try caller?.check { try Self.file($0, in: root) != nil }
            if let piped {
                dockerfile = piped
            } else if let path = request.dockerfile, path.hasPrefix("/"), caller == nil {
                dockerfile = try Self.named(path)
            } else {
                dockerfile = try Self.dockerfile(request.dockerfile, in: root, called: "the build context")
            }
        case .dockerfile(let path, let empty):
            guard request.dockerfile == nil || caller != nil else {
                throw UsageError(
                    "the build context is a Dockerfile and no archive, so --file can't name another: remove it")
            }
            (dockerfile, main) = (try piped ?? Self.unnamed(at: path), DirectorySpec(empty))
        }
        try caller?.check(dockerfile: dockerfile.bytes, named: dockerfile.name)
        directories[ContentSource.mainDirectory] = main
        for case (let name, .files(let address)) in request.namedContexts.sorted(by: { $0.key < $1.key }) {
            guard let root = try await fetcher.named(name, at: address) else { continue }
            let ignore: File? = if case .directory = address { try Self.file(Self.ignoreName, in: root) } else { nil }
            directories[name] = try Self.spec(root, ignore: ignore)
        }
    }

    /// `DOCKERFILE.dockerignore` goes before the context's own.
    private static func local(_ directory: FilePath, dockerfile path: String?, piped: File?) throws -> (
        File, DirectorySpec
    ) {
        let root = FetchedContext.directory(directory)
        let (dockerfile, ownIgnore): (File, File?)
        if let piped {
            (dockerfile, ownIgnore) = (piped, nil)
        } else if let path {
            dockerfile = try named(path)
            ownIgnore = try namedIfPresent(dockerfile.name + ignoreName)
        } else {
            dockerfile = try Self.dockerfile(nil, in: root, called: directory.string)
            ownIgnore = try file(dockerfile.name + ignoreName, in: root)
        }
        return (dockerfile, try spec(root, ignore: ownIgnore ?? file(ignoreName, in: root)))
    }

    private static func spec(_ root: FetchedContext, ignore: File?) throws -> DirectorySpec {
        root.spec(ignore: try ignore.map { try IgnorePatterns.parse($0.bytes, name: $0.name) } ?? IgnorePatterns())
    }

    private static func dockerfile(_ path: String?, in root: FetchedContext, called place: String) throws -> File {
        for name in spellings(of: PathText.relative(path ?? "Dockerfile")) {
            if let file = try file(name, in: root) { return file }
        }
        throw UsageError("\(path ?? "Dockerfile") was not found in \(place): name the Dockerfile with --file")
    }

    /// As in BuildKit, `dockerfile` stands in for a missing `Dockerfile`.
    private static func spellings(of path: String) -> [String] {
        ("/" + path).hasSuffix("/Dockerfile") ? [path, path.dropLast("Dockerfile".count) + "dockerfile"] : [path]
    }

    /// Links are followed as long as they stay in `root`.
    private static func file(_ name: String, in root: FetchedContext) throws -> File? {
        do {
            return try root.read(name).map { File(name: name, bytes: $0) }
        } catch GitError.linkLeavesRepository(_, let target) {
            throw UsageError(
                "\(name) is a link to \(target), which is absolute or leaves the build context. Use a relative link "
                    + "inside it, or a copy; a Dockerfile may also be named with --file")
        }
    }

    private static func unnamed(at path: FilePath) throws -> File {
        do {
            return File(
                name: "Dockerfile", bytes: try Kernel.readAll(Handle.open(path: path.string), limit: fileBytesMax))
        } catch let error as SystemError where error.reason == .fileTooLarge {
            throw UsageError("the input is no tar archive, and as a Dockerfile it has more than \(fileBytesMax) bytes")
        }
    }

    private static func named(_ path: String) throws -> File {
        for name in spellings(of: path) {
            if let file = try namedIfPresent(name) { return file }
        }
        throw UsageError("--file=\(path): no such file. A relative path begins in the current directory")
    }

    /// It may be anywhere, and may be a pipe.
    private static func namedIfPresent(_ path: String) throws -> File? {
        do {
            return File(
                name: path, bytes: try Kernel.readAll(Handle.open(path: path), limit: fileBytesMax))
        } catch let error as SystemError {
            if error.reason == .noSuchFileOrDirectory || error.reason == .notDirectory { return nil }
            throw UsageError("cannot read \(path): \(error.reason)")
        }
    }
}

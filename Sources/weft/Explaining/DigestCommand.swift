// `weft digest`: hashes of files and folders on disk.
import ArgumentParser
import CommandSupport
import DigestListing
import FileTrees
import FoundationEssentials
import SystemPackage

struct DigestCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "digest",
        abstract: "Hash files and directories.",
        discussion: """
            Prints the SHA-256 of a file, like sha256sum, and Go's directory hash (h1:…) of a directory. A staged \
            COPY uses the same hash in its cache key if the directory matches the commit. Symlinks within a directory \
            are not traversed: a link to a file inside it is hashed as that file's content, any other link as its \
            target path.

            Hashes are cached in ~/.cache/weft by device, inode, size, timestamps and mode, so unchanged files are \
            not read again.

            EXAMPLES
              weft digest app.tar                   like sha256sum
              weft digest src                       one hash for a directory
              weft digest --files src > SUMS        one line per file
              sha256sum --check SUMS                verify those hashes
              weft digest --json src app.tar        JSON output
            """)

    @Argument(help: ArgumentHelp("Files and directories.", valueName: "path"), completion: .file())
    var paths: [String]

    @Flag(help: "Print one line per file in a directory, for sha256sum --check.")
    var files = false

    @Flag(help: "Print JSON.")
    var json = false

    @Option(help: ArgumentHelp("Number of threads (default: one per available core).", valueName: "number"))
    var threads: Int?

    @Flag(help: "Do not read or update the hash cache.")
    var noIndex = false

    static let threadsMax = 256

    func validate() throws {
        guard let threads, !(1...Self.threadsMax).contains(threads) else { return }
        throw ValidationError("--threads=\(threads): must be between 1 and \(Self.threadsMax)")
    }

    func run() throws {
        let progress = HashProgress()
        let meter = ProgressMeter(progress)
        defer { meter.end() }
        let hasher = TreeHasher(
            threadCount: threads ?? ProcessInfo.processInfo.activeProcessorCount, index: noIndex ? nil : Self.index(),
            progress: progress)
        var report = DigestReport(isListing: files, isJSON: json) { Output.print(bytes: $0) }
        var isFailed = false
        let named = RawArguments.bytes(of: paths)
        for (path, result) in zip(named, hasher.files(named)) {
            do {
                switch try result.get() {
                case .file(let digest, let byteCount): report.add(path, digest, byteCount)
                case .folder:
                    let tree = try hasher.tree(Self.filePath(path))
                    try meter.whileHidden { try report.add(path, tree) }
                }
            } catch let error as FileTreeError {
                isFailed = true
                meter.whileHidden { Failure.print("\(error)") }
            }
        }
        meter.end()
        report.flush()
        if json { Output.line(try JSONText.of(report.entries)) }
        if isFailed { throw ExitCode(1) }
    }

    static func filePath(_ bytes: PathBytes) -> FilePath {
        let text = (bytes + [0]).map { CChar(bitPattern: $0) }
        return FilePath(platformString: text)
    }

    /// Nil when there is no folder for it: then everything is read.
    private static func index() -> FileIndex? {
        guard let folder = cacheFolder(ProcessInfo.processInfo.environment) else { return nil }
        do {
            try FileManager.default.createDirectory(
                atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            return nil
        }
        return FileIndex(cacheDirectory: FilePath(folder))
    }

    /// By the XDG base directory specification: a relative path does not count.
    static func cacheFolder(_ environment: [String: String]) -> String? {
        if let cache = environment["XDG_CACHE_HOME"], cache.hasPrefix("/") { return cache + "/weft" }
        guard let home = environment["HOME"], home.hasPrefix("/") else { return nil }
        return home + "/.cache/weft"
    }
}

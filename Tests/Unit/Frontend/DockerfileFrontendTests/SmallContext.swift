// A few files and links as a context on disk, and what instructions make of it.
import FileTrees
import Glibc
import GoCompat
import Linux
import Testing

@testable import BuildInputs
@testable import Sandbox

// Safety: paths are passed to system calls for the length of the call only.

/// Paths and what stands there: nil for a file, which holds its own path, and the target of a link.
struct SmallContext: ContextListing, CustomStringConvertible {
    private(set) var entries: [(path: String, target: String?)]
    private let links: [String: String]

    init(_ entries: [(String, String?)]) {
        self.entries = entries.map { (path: $0.0, target: $0.1) }.sorted { $0.path < $1.path }
        links = Dictionary(uniqueKeysWithValues: entries).compactMapValues { $0 }
    }

    var description: String {
        entries.map { $0.target.map { target in "\(target) <- " } ?? "" + $0.path }.joined(separator: ", ")
    }

    /// The part that `patterns` select, or all of it.
    func selected(_ patterns: [String]) throws -> SmallContext {
        let selection = try ContextSelection(patterns, in: self)
        return SmallContext(entries.filter { selection.isMatched($0.path) }.map { ($0.path, $0.target) })
    }

    func linkTarget(at path: PathBytes) -> PathBytes? { links[GoPath.text(path)].map { Array($0.utf8) } }

    /// Asks `matcher` about each directory on the way, as a walk through a tree does.
    func paths(below top: PathBytes, matching matcher: any PathMatcher) -> [PathBytes] {
        entries.map { Array($0.path.utf8) }.filter { path in
            (path == top || GoPath.isStrictlyInside(path, base: top)) && matcher.isMatched(path)
                && GoPath.ancestors(of: [path]).allSatisfy(matcher.isOfInterest)
        }
    }

    func write(into folder: String) throws {
        try Kernel.ensureDirectory(folder, mode: 0o755)
        for entry in entries {
            var above = folder
            for part in entry.path.split(separator: "/").dropLast() {
                above += "/" + part
                try Kernel.ensureDirectory(above, mode: 0o755)
            }
            let path = folder + "/" + entry.path
            if let target = entry.target {
                try #require(unsafe symlink(target, path) == 0)
            } else {
                try Kernel.writeFile(try FileName(path), Array(entry.path.utf8), mode: 0o644)
            }
        }
    }
}

/// How an instruction uses its patterns.
enum Use: CaseIterable {
    case copy, copyWithParents, mount

    /// What it makes of the context in `folder`; "fails" when it can't.
    func outcome(_ patterns: [String], of folder: String, in scratch: String, excludes: [String] = []) throws
        -> [String]
    {
        let root = try RootDirectory(path: folder)
        if self == .mount {
            let path = "/" + patterns[0]
            guard let opened = try? root.openFile(path), let place = try? root.hostPath(of: path) else {
                return ["fails"]
            }
            let name = place.split(separator: "/").last ?? ""
            let below =
                try opened.isDirectory
                ? Self.listing(of: place)
                : Self.listing(of: String(place.dropLast(name.count))).filter { $0.hasPrefix(name + " ") }
            return [String(place.dropFirst(folder.count))] + below
        }
        let target = scratch + "/copied"
        try Kernel.ensureDirectory(target, mode: 0o755)
        defer { try? Kernel.removeTree(FileName(target)) }
        let source = CopySource(root: root, origin: .context, patterns: patterns)
        var request = CopyRequest(sources: [source], destination: "/to/")
        request.excludes = try IgnorePatterns(flags: excludes)
        request.keepsParents = self == .copyWithParents
        do { try FileCopier.copy(request, into: RootDirectory(path: target)) } catch { return ["fails"] }
        return try Self.listing(of: target)
    }

    /// Every path with its kind, mode and content. COPY gives all the same time.
    static func listing(of folder: String) throws -> [String] {
        try listing(of: Kernel.openDirectory(try FileName(folder)), at: "")
    }

    private static func listing(of directory: Handle, at prefix: String) throws -> [String] {
        var lines: [String] = []
        for name in try Kernel.names(in: directory) {
            let status = try #require(try Kernel.status(name, at: directory))
            var line = "\(prefix)\(name.text) \(status.kind) \(status.permissions)"
            switch status.kind {
            case .symbolicLink: line += " " + (try Kernel.readLink(name, at: directory).text)
            case .directory:
                let below = try Kernel.openDirectory(name, at: directory)
                lines += try listing(of: below, at: prefix + name.text + "/")
            default:
                let file = try Kernel.open(name, at: directory, flags: O_RDONLY)
                line += " " + String(decoding: try Kernel.readAll(file, limit: 1 << 10), as: UTF8.self)
            }
            lines.append(line)
        }
        return lines
    }
}

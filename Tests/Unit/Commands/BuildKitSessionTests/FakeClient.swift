// A client that sends a directory from memory; it lists the symlinks on the way of a path but follows none.
import FileTrees
import GRPC
import GoCompat
import Synchronization
import Testing

@testable import BuildKitSession

struct FakeEntry {
    var stat = FileStat()
    var bytes: [UInt8]

    init(_ path: String, _ text: String = "", type: GoFileMode = [], link: String = "", modified: Int64 = 1_500) {
        bytes = Array(text.utf8)
        stat.path = Array(path.utf8)
        stat.link = Array(link.utf8)
        stat.mode = type.with(permissions: 0o644)
        stat.byteCount = Int64(bytes.count)
        stat.modifiedNanoseconds = modified
    }

    static func directory(_ path: String) -> Self { Self(path, type: .directory) }
    static func link(_ path: String, to target: String) -> Self { Self(path, type: .symlink, link: target) }
}

final class FakeClient: Sendable {
    private let entries: [FakeEntry]
    private let log = Mutex<(calls: [GRPCMetadata], requested: [String])>(([], []))

    init(_ entries: [FakeEntry]) { self.entries = entries }

    var calls: [GRPCMetadata] { log.withLock { $0.calls } }
    var requested: [String] { log.withLock { $0.requested } }

    /// Reads no request while it sends a file.
    var handler: MemoryChannel.Handler {
        { [self] method, metadata, stream in
            #expect(method == "/moby.filesync.v1.FileSync/DiffCopy")
            log.withLock { $0.calls.append(metadata) }
            let listed = try listed(metadata.values(of: "followpaths"))
            for entry in listed { try await stream.send(Packet(.stat, stat: entry.stat).encoded) }
            try await stream.send([])
            while case let packet = try await stream.nextPacket(), packet.kind == .request {
                let entry = listed[packet.id]
                log.withLock { $0.requested.append(GoPath.text(entry.stat.path)) }
                for piece in entry.bytes.map({ [$0] }) + [[]] {
                    try await stream.send(Packet(.data, id: packet.id, data: piece).encoded)
                }
            }
            try await stream.send(Packet(.finish).encoded)
        }
    }

    private func listed(_ paths: [String]) throws -> [FakeEntry] {
        if paths.isEmpty { return entries }
        let patterns = try IgnorePatterns(flags: paths)
        let taken = entries.map(\.stat).filter { stat in
            patterns.matches(stat.path)
                || stat.mode.type == .symlink && paths.contains { $0.hasPrefix(GoPath.text(stat.path) + "/") }
        }
        return entries.filter { entry in
            taken.contains { $0.path == entry.stat.path || GoPath.isStrictlyInside($0.path, base: entry.stat.path) }
        }
    }
}

extension ClientSession {
    func context(_ sources: [String] = ["."], ignore: [String] = []) async throws -> any DirectoryListing {
        try await context("context", sources: sources, ignore: IgnorePatterns(ignore)) { _ in }
    }
}

private struct TextSink: FileSink {
    var texts: [[UInt8]] = []

    mutating func begin(_ index: Int, byteCount: Int) { texts.append([]) }
    // Safety: the bytes are copied at once.
    mutating func take(_ bytes: RawSpan) { texts[texts.count - 1] += unsafe bytes.withUnsafeBytes { unsafe Array($0) } }
    mutating func end() {}
}

extension DirectoryListing {
    /// Of all but directories; checks each digest.
    func texts() throws -> [String: String] {
        let entries = try entries(matching: AllPaths(), isHashed: true).filter { $0.kind != .directory }
        let files = try entries.map { entry in
            let id = try #require(ObjectID(entry.digest.hex))
            return TreeFile(path: entry.path, kind: entry.kind == .link ? .link : .file, id: id, source: 0)
        }
        var sink = TextSink()
        try read(files, into: &sink)
        #expect(sink.texts.map { ContentDigest(of: $0) } == entries.map(\.digest))
        return Dictionary(
            uniqueKeysWithValues: zip(entries, sink.texts).map { (GoPath.text($0.path), GoPath.text($1)) })
    }
}

func failure(_ body: () async throws -> Void) async -> String {
    do { try await body() } catch { return "\(error)" }
    return "no error"
}

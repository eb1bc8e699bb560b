// What git hands over: the first byte chooses between trees, a commit, an index and answers of `cat-file`.
import FileTrees
import Git
import GoCompat

func checkGit(_ bytes: [UInt8]) throws(BrokenProperty) {
    guard let kind = bytes.first else { return }
    let (rest, idBytes) = (Array(bytes.dropFirst()), kind & 4 == 0 ? 20 : 32)
    let ids = (0..<4).compactMap { ObjectID(bytes: [UInt8](repeating: 0x11 * $0, count: idBytes)) }
    switch kind & 3 {
    case 0: try checkTrees(Array(InputPieces(rest)), ids[0])
    case 1: try checkCommit(rest, ids[0])
    case 2: try checkIndex(rest, idBytes)
    default: try checkAnswers(rest, ids)
    }
}

/// The pieces are the tree objects in the order in which they are asked for; one that is asked for later is empty.
private func checkTrees(_ objects: [[UInt8]], _ root: ObjectID) throws(BrokenProperty) {
    var builder = FileTreeBuilder()
    var pending = [builder.reserve(root).directory][...]
    var objects = objects[...]
    let listing: FileTree.Listing
    let tree: FileTree
    do {
        // Git's ids rule out a directory that holds itself; here only those that no directory has yet may be named.
        while let directory = pending.popFirst() {
            let object = objects.popFirst() ?? []
            let reserved = try builder.define(directory, treeObject: object[...])
            if object.ranges(of: "40000 ".utf8).count != reserved.count { return }
            pending += reserved.map(\.directory)
        }
        tree = try builder.finish(root: 0)
        listing = try tree.listing(scope: []) { _ in false }
    } catch {
        return try require(error is FileTreeError, "refused with \(error)")
    }
    try require(listing.files.count == tree.fileCount, "\(listing.files.count) files listed, \(tree.fileCount) counted")
    try require(listing.skipped.isEmpty != tree.hasSubmodules, "submodules: \(listing.skipped)")
    for path in listing.files.map(\.path) + listing.skipped {
        let names = path.split(separator: GoPath.slash, omittingEmptySubsequences: false).map(GoPath.text)
        try require(names.allSatisfy { !["", ".", "..", ".git"].contains($0.lowercased()) }, "the path \(names)")
        _ = try? tree.lookUp(path)
    }
}

private func checkCommit(_ bytes: [UInt8], _ id: ObjectID) throws(BrokenProperty) {
    guard let commit = Commit(id: id, bytes: bytes) else { return }
    try require(commit.time.human.split(separator: " ").count == 4, "the time is \(commit.time.human)")
    let message = "\n\ntree \(id)\nparent \(id)\nauthor a <a> 1 +0000\n"
    try require(Commit(id: id, bytes: bytes + message.utf8) == commit, "the message was read as headers")
}

private func checkIndex(_ bytes: [UInt8], _ idBytes: Int) throws(BrokenProperty) {
    guard let index = IndexEntries(bytes, idBytes: idBytes) else { return }
    for entry in index.candidates {
        try require(entry.id?.bytes.count == idBytes, "an entry without an id")
    }
    for path in index.candidates.map(\.path) + index.submodules.map(\.path) {
        try require(!path.contains(0) && path.count < bytes.count, "a path that the index can't hold: \(path)")
    }
}

/// How the stream is cut into reads changes nothing.
private func checkAnswers(_ bytes: [UInt8], _ ids: [ObjectID]) throws(BrokenProperty) {
    let results = [1, 7, 4_096].map { bufferBytes -> AnswerSink in
        var rest = bytes[...]
        var answers = BatchAnswers(repository: "r", bufferBytes: bufferBytes) { buffer in
            let piece = rest.prefix(buffer.count)
            buffer.replaceSubrange(0..<piece.count, with: piece)
            rest = rest.dropFirst(piece.count)
            return piece.count
        }
        var sink = AnswerSink()
        do {
            for (index, id) in ids.enumerated() { try answers.read(id, type: "blob", index: index, into: &sink) }
        } catch { sink.failure = "\(error)" }
        return sink
    }
    try require(results.allSatisfy { $0 == results[0] }, "the answers depend on the size of reads")
    try require(
        results[0].objects.map(\.count) == Array(results[0].sizes.prefix(results[0].objects.count)), "wrong sizes")
}

private struct AnswerSink: FileSink, Equatable {
    var sizes: [Int] = []
    var objects: [[UInt8]] = []
    var current: [UInt8] = []
    var failure: String?

    mutating func begin(_ index: Int, byteCount: Int) {
        sizes.append(byteCount)
        current = []
    }

    // Safety: the bytes are copied during the call.
    mutating func take(_ bytes: RawSpan) { unsafe bytes.withUnsafeBytes { unsafe current += $0 } }
    mutating func end() { objects.append(current) }
}

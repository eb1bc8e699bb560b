// What nodes send beside messages: files in a stream, which parts of a blob are where, and the parts' digests.
import BlobStore
import Digests

/// The first byte says how the stream is cut. The same bytes are read as each of the three.
func checkFiles(_ bytes: [UInt8]) throws(BrokenProperty) {
    guard let first = bytes.first else { return }
    let rest = Array(bytes.dropFirst())
    try checkParts(rest)
    let whole = try filesTaken(rest, step: .max)
    try require(try filesTaken(rest, step: 1 + Int(first)) == whole, "cut otherwise, it is another stream")
}

/// The number of files; nil for a stream that is refused. What is in the store has its digest.
private func filesTaken(_ bytes: [UInt8], step: Int) throws(BrokenProperty) -> Int? {
    try MemoryStore.use { store throws(BrokenProperty) in
        var reader = FileStreamReader(store.blobs)
        var count: Int?
        do {
            var rest = bytes[...]
            while !rest.isEmpty {
                try reader.take(Array(rest.prefix(step)))
                rest = rest.dropFirst(step)
            }
            count = try reader.finish()
        } catch {
            try require(error is FileStreamReader.Refusal || error is StoreError, "\(error)")
        }
        var (place, kept) = (bytes[...], Set<BlobDigest>())
        while place.count >= FileStream.headBytes, let head = FileStream.Head(place.prefix(FileStream.headBytes)) {
            place = place.dropFirst(FileStream.headBytes)
            guard head.byteCount <= place.count else { break }
            let content = Array(place.prefix(Int(head.byteCount)))
            place = place.dropFirst(content.count)
            let isTrue = BlobDigest(of: content) == head.digest
            if isTrue { kept.insert(head.digest) }
            let isThere = store.blobs.contains(head.digest)
            try require(isThere == kept.contains(head.digest), "\(head.digest) is there: \(isThere)")
            guard isTrue else { break }
        }
        return count
    }
}

private func checkParts(_ bytes: [UInt8]) throws(BrokenProperty) {
    for count in [1, 8, 9] {
        guard let answer = PartsAnswer(String(decoding: bytes, as: UTF8.self), count: count) else { continue }
        try require(PartsAnswer(answer.text, count: count) == answer, "written and read, it is another answer")
        try require(answer.nodes.count <= PartsAnswer.nodesMax, "\(answer.nodes.count) nodes are named")
        try require((answer.has?.memberCount ?? 0) <= count, "it has more parts than there are")
    }
    let line = bytes.prefix(PartLines.lineBytes)
    guard let digest = PartLines.digest(line) else { return }
    try require(PartLines.bytes(of: [digest]) == Array(line), "written, it is another line")
}

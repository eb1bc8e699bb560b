// The mark that keeps a cache mount out of remote caches stays with its files.
import Digests
import Stages
import Testing

@Suite struct `The private mark of a copy` {
    private let writes = (0...CacheMountCopy.writesMax).map { BlobDigest(of: Array("\($0)".utf8)) }

    @Test(arguments: [false, true]) func `outlasts any number of writes`(isMarked: Bool) {
        var copy = CacheMountCopy(writes: isMarked ? [CacheMountCopy.privateWrite] : [])
        copy.add(writes)
        #expect(copy.writes.count == CacheMountCopy.writesMax)
        #expect(copy.writes.contains(CacheMountCopy.privateWrite) == isMarked)
    }

    @Test func `moves to another host`() {
        let place = CacheMountCopies.Place(directory: writes[0], number: 0)
        let source = CacheMountCopies.Entry(
            place: place, copy: CacheMountCopy(writes: [CacheMountCopy.privateWrite]), head: writes[0], usedAt: 1)
        let replaced = CacheMountCopies.Entry(
            place: place, copy: CacheMountCopy(writes: writes), head: writes[1], usedAt: 1)
        var copies = CacheMountCopies()
        copies.noteArrival(of: source, at: place, files: writes[0], replaced: replaced, usedAt: 2)
        #expect(copies[place]?.copy.writes.contains(CacheMountCopy.privateWrite) == true)
    }

    @Test func `is the one that stores have recorded`() {
        #expect(CacheMountCopy.privateWrite == BlobDigest(of: Array("weft-private-write".utf8)))
    }

    @Test func `is set unless all writers had one audience`() {
        let (ours, theirs) = (BlobDigest(of: [1]), BlobDigest(of: [2]))
        func isExported(after writers: [BlobDigest?], isNew: Bool = true) -> Bool {
            var copy = CacheMountCopy()
            for (number, audience) in writers.enumerated() {
                copy.noteAudience(audience, isNew: isNew && number == 0, isWritten: true)
            }
            copy.noteAudience(theirs, isNew: false, isWritten: false)
            return copy.mayBeExported(to: ours)
        }
        #expect(isExported(after: [ours, ours]))
        #expect(!isExported(after: [ours], isNew: false))
        for other in [nil, theirs] {
            #expect(!isExported(after: [ours, other, ours]) && !isExported(after: [other, ours]))
        }
    }
}

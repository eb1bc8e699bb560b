// The mark that keeps a cache mount out of remote caches stays with its files.
import Digests
import Stages
import Testing

@Suite struct `The private mark of a copy` {
    private let writes = (0...CacheCopy.writesMax).map { BlobDigest(of: Array("\($0)".utf8)) }

    @Test(arguments: [false, true]) func `outlasts any number of writes`(isMarked: Bool) {
        var copy = CacheCopy(writes: isMarked ? [CacheCopy.privateWrite] : [])
        copy.add(writes)
        #expect(copy.writes.count == CacheCopy.writesMax)
        #expect(copy.writes.contains(CacheCopy.privateWrite) == isMarked)
    }

    @Test func `moves to another host`() {
        let place = CacheCopies.Place(directory: writes[0], number: 0)
        let source = CacheCopies.Entry(
            place: place, copy: CacheCopy(writes: [CacheCopy.privateWrite]), head: writes[0], usedAt: 1)
        let replaced = CacheCopies.Entry(place: place, copy: CacheCopy(writes: writes), head: writes[1], usedAt: 1)
        var copies = CacheCopies()
        copies.noteArrival(of: source, at: place, files: writes[0], replaced: replaced, usedAt: 2)
        #expect(copies[place]?.copy.writes.contains(CacheCopy.privateWrite) == true)
    }

    @Test func `is the one that stores have recorded`() {
        #expect(CacheCopy.privateWrite == BlobDigest(of: Array("weft-private-write".utf8)))
    }

    @Test func `is set unless all writers had one audience`() {
        let (ours, theirs) = (BlobDigest(of: [1]), BlobDigest(of: [2]))
        func isExported(after writers: [BlobDigest?], isNew: Bool = true) -> Bool {
            var copy = CacheCopy()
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

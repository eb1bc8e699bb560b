// Which steps may share a copy of a cache mount, and what an overwrite means for them.
import Digests
import Stages
import Testing

@Suite struct `The log of a copy` {
    private var (log, copy) = (CopyLog(), CacheMountCopy())

    private static func id(_ name: String) -> BlobDigest { BlobDigest(of: Array(name.utf8)) }

    /// Its name is `BUILD/IMAGE/STEP`.
    private static func user(_ name: String, sources: UInt64, hasReaders: Bool = false) -> CopyUser {
        let parts = name.split(separator: "/").map(String.init)
        var (job, work) = (
            CacheMountJob(build: id(parts[0]), image: id(parts[0] + parts[1]), platform: ""), CopyUser.Work()
        )
        job.hasReaders = hasReaders
        work.sources = sources
        return CopyUser(id: id(name), job: job, work: work, flags: .writes, startedAt: 0)
    }

    @discardableResult
    private mutating func end(_ user: CopyUser, overwriting: Int64? = nil, rewrittenAt: Int64? = nil) -> Bool {
        copy.add([user.id])
        log.noteCheckpoint(oldestOverwritten: overwriting, rewrittenAt: rewrittenAt, newest: nil, of: &copy)
        return log.end(user.id, hasSucceeded: true, of: &copy, now: 0)
    }

    private mutating func run(_ user: CopyUser, overwriting: Int64? = nil) {
        log.begin(user)
        end(user, overwriting: overwriting)
    }

    private func isIntact(_ write: String, for reader: String) -> Bool {
        !copy.hasOverwritten([CacheMountWrite(id: Self.id(write))], for: Self.user(reader, sources: 0).job)
    }

    @Test mutating func `admits other sources only from the same image, until a command has only added files`() {
        let first = Self.user("1/a/1", sources: 1)
        log.begin(first)
        #expect(log.admits(Self.user("1/a/2", sources: 2)) && log.admits(Self.user("2/a/1", sources: 1)))
        #expect(
            !log.admits(Self.user("1/b/1", sources: 2)) && !log.admits(Self.user("2/a/1", sources: 1, hasReaders: true))
        )
        end(first)
        run(Self.user("2/a/1", sources: 2))
        log.begin(Self.user("3/a/1", sources: 3))
        #expect(log.admits(Self.user("4/a/1", sources: 4, hasReaders: true)))
    }

    @Test(arguments: [false, true]) mutating func `repeats all steps that shared it on trial after an overwrite`(
        overwrites: Bool
    ) {
        for number in 1...2 { run(Self.user("\(number)/a/1", sources: UInt64(number))) }
        let (one, other) = (Self.user("3/a/1", sources: 3), Self.user("4/a/1", sources: 4))
        log.begin(one)
        log.begin(other)
        #expect([end(one, overwriting: overwrites ? 1 : nil), end(other)] == [!overwrites, !overwrites])
        log.begin(Self.user("5/a/1", sources: 5))
        #expect(
            log.admits(Self.user("6/a/1", sources: 6)) == !overwrites && isIntact("4/a/1", for: "4/a/2") == !overwrites)
    }

    @Test(arguments: [(1, 3), (2, 3), (2, 4)] as [(Int, UInt64)])
    mutating func `repeats the steps that shared it during a rewrite, and lets them share it no more`(
        earlierRuns: Int, otherSources: UInt64
    ) {
        for number in 0..<earlierRuns { run(Self.user("\(number)/a/1", sources: UInt64(number))) }
        let (one, other) = (Self.user("3/a/1", sources: 3), Self.user("4/a/1", sources: otherSources))
        log.begin(one)
        #expect(log.admits(other))
        log.begin(other)
        #expect([end(one, rewrittenAt: 0), end(other)] == [false, false])
        log.begin(Self.user("5/a/1", sources: 5))
        #expect(!log.admits(Self.user("6/a/1", sources: 5)) && isIntact("1/a/1", for: "4/a/2"))
    }

    /// Steps start at 0.
    @Test(arguments: [-1, 0] as [Int64])
    mutating func `lets a command share it only if no file was rewritten since its start`(time: Int64) {
        for number in 1...3 {
            let user = Self.user("\(number)/a/1", sources: UInt64(number))
            log.begin(user)
            #expect([end(user, rewrittenAt: time)] == [true])
        }
        log.begin(Self.user("4/a/1", sources: 4))
        #expect(log.admits(Self.user("5/a/1", sources: 5)) == (time < 0) && isIntact("1/a/1", for: "4/a/2"))
    }

    @Test mutating func `loses the writes that ended after a changed file was added`() {
        for number in 1...2 { run(Self.user("\(number)/a/1", sources: 1)) }
        run(Self.user("3/a/1", sources: 2), overwriting: 2)
        #expect(["1/a/1", "2/a/1", "3/a/1"].map { isIntact($0, for: "4/a/2") } == [true, false, true])
    }

    @Test mutating func `lets images of one build change their common writer's files, but not each other's`() {
        run(Self.user("1/a/common", sources: 1))
        let steps: [(String, String, Int64?)] = [
            ("1/a/2", "1/a/common", nil), ("1/b/2", "1/a/common", nil), ("1/b/3", "1/b/2", 1),
        ]
        for (name, needed, overwriting) in steps {
            let user = Self.user(name, sources: 2)
            log.begin(user, needing: [Self.id(needed)])
            end(user, overwriting: overwriting)
        }
        #expect(
            isIntact("1/a/common", for: "1/c/2") && !isIntact("1/a/common", for: "2/c/2")
                && !isIntact("1/a/2", for: "1/a/3"))
    }
}

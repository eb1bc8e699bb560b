// When a worker of a pool token is forgotten.
import Testing

@testable import Enrollment

@Suite struct `A pool of workers` {
    @Test func `forgets one after an unbroken absence`() throws {
        var pool = WorkerPool()
        try pool.add("a", forgetAfter: 60)
        try pool.add("b", forgetAfter: 60)
        #expect(pool.step(present: [], now: 1_000) == [])
        #expect(pool.step(present: ["b"], now: 1_059) == [])
        #expect(pool.step(present: [], now: 1_060) == ["a"])
        #expect(pool.step(present: [], now: 1_119) == [])
        #expect(pool.step(present: [], now: 1_120) == ["b"])
    }

    @Test func `admits only those that it has once it is full`() throws {
        var pool = WorkerPool()
        for number in 0..<WorkerPool.workersMax { try pool.add("w\(number)", forgetAfter: 1) }
        try pool.add("w0", forgetAfter: 1)
        #expect(throws: JoinRejection.self) { try pool.add("new", forgetAfter: 1) }
    }
}

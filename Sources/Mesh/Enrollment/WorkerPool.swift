// The workers that joined with a pool token, as a value: which of them have been gone for long enough to be forgotten.
import Transport

struct WorkerPool: Codable, Equatable, Sendable {
    /// With the longest names, they and all tokens fit the file.
    static let workersMax = 4_000

    private struct Worker: Codable, Equatable {
        /// Seconds.
        let forgetAfter: Int64
        /// Unix seconds; nil while it is a member.
        var absentSince: Int64?
    }

    private var workers: [String: Worker] = [:]

    mutating func add(_ name: String, forgetAfter: Int64) throws(JoinRejection) {
        guard workers[name] != nil || workers.count < Self.workersMax else {
            throw JoinRejection(.crowd, "the mesh has \(Self.workersMax) workers of pool tokens, which is the limit")
        }
        workers[name] = Worker(forgetAfter: forgetAfter)
    }

    func contains(_ name: String) -> Bool { workers[name] != nil }

    mutating func remove(_ name: String) { workers[name] = nil }

    /// Gives those that it has dropped.
    mutating func step(present: Set<String>, now: Int64) -> [String] {
        var gone: [String] = []
        for (name, worker) in workers {
            let since = present.contains(name) ? nil : worker.absentSince ?? now
            workers[name]?.absentSince = since
            if let since, since <= now - max(worker.forgetAfter, 0) { gone.append(name) }
        }
        for name in gone { remove(name) }
        return gone.sorted()
    }
}

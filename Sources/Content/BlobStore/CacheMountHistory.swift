// Records which steps used each cache mount of the store, when, and how long they took.
package import Digests
import Layers
import SystemPackage

/// A history lists the steps that used one cache mount. It keeps the `stepsMax` most recently used ones.
package struct CacheMountHistory: Hashable, Sendable {
    /// This is one step's use of the cache. Times are in milliseconds.
    package struct Step: Hashable, Sendable {
        package let name: BlobDigest
        /// Unix time.
        package var usedAt: Int64
        package var firstRun: Int64?
        /// A moving average.
        package var laterRuns: Int64?
    }

    /// The most steps that are kept for one cache. The least recently used one is dropped.
    package static let stepsMax = 256
    /// The newest run has the weight 1/`decay` in the moving average.
    private static let decay: Int64 = 4

    /// The name of the cache's directory.
    package let directory: BlobDigest
    /// The most recently used last.
    package private(set) var steps: [Step] = []

    package init(directory: BlobDigest) { self.directory = directory }

    /// - Parameter duration: nil for a run that failed, which may still have filled the cache.
    package mutating func record(_ name: BlobDigest, at now: Int64, duration: Int64?) {
        var step = steps.firstIndex { $0.name == name }.map { steps.remove(at: $0) } ?? Step(name: name, usedAt: 0)
        step.usedAt = max(now, 0)
        if let duration = duration.map({ max($0, 0) }) {
            if step.firstRun == nil {
                step.firstRun = duration
            } else {
                step.laterRuns = step.laterRuns.map { $0 + (duration - $0) / Self.decay } ?? duration
            }
        }
        steps = steps.suffix(Self.stepsMax - 1) + [step]
    }

    /// Adds what another host recorded. For a step that both know, the later use counts.
    package mutating func merge(_ other: CacheMountHistory) {
        let newest = Dictionary((steps + other.steps).map { ($0.name, $0) }) { $0.usedAt >= $1.usedAt ? $0 : $1 }
        steps = newest.values.sorted { ($0.usedAt, $0.name) < ($1.usedAt, $1.name) }.suffix(Self.stepsMax)
    }

    /// The directory, then a line for each step; `-` is a duration that is not known.
    package var encoded: [UInt8] {
        let lines = steps.map { step in
            ([step.name.hex] + [step.usedAt, step.firstRun, step.laterRuns].map { $0.map(String.init) ?? "-" })
                .joined(separator: " ")
        }
        return Array(([directory.hex] + lines).joined(separator: "\n").utf8)
    }

    package init?(encoded: [UInt8]) {
        let lines = String(decoding: encoded, as: UTF8.self).split(separator: "\n")
        guard let first = lines.first, let directory = BlobDigest(hex: first) else { return nil }
        self.directory = directory
        for line in lines.dropFirst().suffix(Self.stepsMax) {
            let words = line.split(separator: " ")
            let times = words.dropFirst().map { Int64($0).map { max($0, 0) } }
            guard words.count == 4, let name = BlobDigest(hex: words[0]), let usedAt = times[0] else { return nil }
            steps.append(Step(name: name, usedAt: usedAt, firstRun: times[1], laterRuns: times[2]))
        }
    }
}

/// The histories are stored as files beside the caches. They are estimates: if two steps end at the same time, one may
/// be missing from a history.
package struct CacheMountHistories: Sendable {
    private let path: FilePath
    private let work: WorkArea
    private let record: SealedRecord

    private static let lineBytesMax = 128

    init(path: FilePath, work: WorkArea, log: @escaping @Sendable (String) -> Void) {
        self.path = path
        self.work = work
        record = SealedRecord(
            kind: "cache-history", version: 1, bytesMax: (CacheMountHistory.stepsMax + 1) * Self.lineBytesMax, log: log)
    }

    /// Nil when there is none, and when garbage collection has removed the cache.
    package func read(_ key: BlobDigest) -> CacheMountHistory? {
        guard let history = record.read(file(key)).flatMap(CacheMountHistory.init(encoded:)),
            hasCache(history.directory)
        else { return nil }
        return history
    }

    package func write(_ key: BlobDigest, _ history: CacheMountHistory) throws {
        try Disk.replace(file(key), with: record.sealed(history.encoded), draft: work.temporaryPath("history"))
    }

    package func hasCache(_ directory: BlobDigest) -> Bool {
        Disk.isDirectory(path.appending(CacheMountDirectory.name(of: directory)))
            || (0..<CacheMountDirectory.copiesMax).contains {
                Disk.isDirectory(path.appending(CacheMountDirectory.name(ofCopy: $0, of: directory)))
            }
    }

    /// Removes the histories of caches that are gone.
    func removeOrphans() {
        for name in (try? Directory(path).names()) ?? [] {
            let parts = String(decoding: name, as: UTF8.self).split(separator: ".")
            guard parts.count == 2, parts[1] == "history", let key = BlobDigest(hex: parts[0]) else { continue }
            if read(key) == nil { try? Disk.remove(file(key)) }
        }
    }

    private func file(_ key: BlobDigest) -> FilePath { path.appending(key.hex + ".history") }
}

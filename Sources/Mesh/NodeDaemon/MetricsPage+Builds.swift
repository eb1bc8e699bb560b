// Metrics of whole builds, from their records, and of the node's own process.
import BuildRecords
import Glibc
import Linux
import MeshProtocol

extension MetricsPage {
    mutating func add(_ records: RecordMetrics) {
        gauge(
            "weft_builds_running", "Running builds. Each build counts on one node.",
            Double(records.builds[.running] ?? 0))
        for outcome in BuildSummary.Outcome.allCases where outcome != .running {
            counter(
                "weft_builds_total", "Builds that succeeded, failed, were cancelled or lost their client.",
                Double(records.builds[outcome] ?? 0), ["outcome": "\(outcome)"])
        }
        for (source, count) in records.hits.sorted(by: { $0.key < $1.key }) {
            counter(
                "weft_cache_hits_total", "Cache hits by source: repo, step or content.", Double(count),
                ["source": source])
        }
        counter("weft_cache_misses_total", "Steps that had to be built.", Double(records.misses))
        histogram(
            "weft_queue_wait_seconds", "Time from a step's inputs being ready to its start.",
            counts: Array(zip(BuildCounts.waitBounds, records.waits)), sum: records.waitSeconds)
        gauge("weft_records_bytes", "Disk space of the build records on this node.", Double(records.bytes))
    }

    mutating func addProcessMemory() {
        guard let bytes = Self.residentBytes else { return }
        gauge("weft_resident_memory_bytes", "Resident memory of the node's process, without steps and etcd.", bytes)
    }

    package static var residentBytes: Double? {
        // The second number is in pages (proc_pid_statm(5)).
        let bytes = try? Kernel.readAll(Handle.open(path: "/proc/self/statm"), limit: 1 << 10)
        let numbers = String(decoding: bytes ?? [], as: UTF8.self).split(separator: " ")
        return numbers.dropFirst().first.flatMap { Double($0) }.map { $0 * Double(getpagesize()) }
    }
}

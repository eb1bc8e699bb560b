// The file of `weft build --trace`: events with the time when they were told, written at the end of the build.
import CommandSupport
import FoundationEssentials
import Linux
import Reports
import Synchronization
import SystemPackage

/// Takes events from any thread.
final class TraceFile: Sendable {
    private let path: String
    private let start = ContinuousClock().now
    private let trace = Mutex(BuildTrace(program: "weft " + Program.version))

    /// Finds out before the build that the file can't be written after it.
    init(_ path: String) throws {
        self.path = path
        let url = URL(fileURLWithPath: path)
        let files = FileManager.default
        let folder = url.deletingLastPathComponent().path
        var isFolder = false
        let isThere = files.fileExists(atPath: folder, isDirectory: &isFolder)
        guard !path.isEmpty, isThere, isFolder else {
            throw UsageError("--trace=\(path): directory \(folder) not found: create it, or choose another path")
        }
        guard files.isWritableFile(atPath: folder) else {
            throw UsageError("--trace=\(path): directory \(folder) is not writable: choose another path")
        }
        let type = try? files.attributesOfItem(atPath: url.path)[.type] as? FileAttributeType
        guard type == nil || type == .typeRegular else {
            throw UsageError("--trace=\(path): exists and is not a regular file: choose another path")
        }
    }

    func record(_ event: BuildEvent) {
        trace.withLock { $0.step(event, at: elapsed) }
    }

    private var elapsed: Duration { start.duration(to: ContinuousClock().now) }

    /// In one move: a reader finds the whole trace or the one before.
    func write() throws {
        let bytes = trace.withLock { $0.encoded(at: elapsed) }
        do { try AtomicFile.writeReadableByAll(bytes, to: FilePath(path)) } catch {
            throw UsageError("can't write the trace \(path): \(error.reason)")
        }
    }
}

// Whether files are those that were read: by inode, size and time, so that an older file in the place of a newer one is seen.
import FoundationEssentials

package struct FileMarks: Equatable {
    private struct Mark: Equatable {
        let inode: UInt64?
        let size: UInt?
        let modified: Date?
    }

    private let marks: [Mark?]

    init(_ paths: [String]) {
        marks = paths.map { path in
            guard let attributes = try? FileManager.default.attributesOfItem(atPath: path) else { return nil }
            return Mark(
                inode: attributes[.systemFileNumber] as? UInt64, size: attributes[.size] as? UInt,
                modified: attributes[.modificationDate] as? Date)
        }
    }

    /// Between two looks at whether files changed.
    private static let interval = Duration.seconds(15)

    /// Calls `reload` when files changed, and at once when a signal asks for it, until it is cancelled.
    ///
    /// - Parameter reload: false when they could not be read: they are tried again.
    package static func follow(
        _ paths: @escaping @Sendable () -> [String], _ reloads: ReloadSignals, _ reload: () -> Bool
    ) async {
        let (looks, sender) = AsyncStream.makeStream(of: Bool.self, bufferingPolicy: .bufferingOldest(2))
        await withDiscardingTaskGroup { group in
            group.addTask { while (try? await Task.sleep(for: interval)) != nil { sender.yield(false) } }
            group.addTask { for await _ in reloads.received { sender.yield(true) } }
            var seen = FileMarks(paths())
            for await isAsked in looks {
                let found = FileMarks(paths())
                if isAsked || found != seen, reload() { seen = found }
            }
            group.cancelAll()
        }
    }
}

// Describes the differences between the files of a stage that was built twice.
package import BlobStore
package import Fetching
import Layers
package import Linux
package import Reports
package import Stages

/// `CopyComparison` fetches both layers of a stage and compares their files. It ignores modification times.
package struct CopyComparison: Sendable {
    private let store: Store
    private let fetcher: LayerFetcher
    private let threads: BlockingThreads

    package init(store: Store, fetcher: LayerFetcher, threads: BlockingThreads) {
        self.store = store
        self.fetcher = fetcher
        self.threads = threads
    }

    /// Empty when both times gave the same files; times are set aside.
    package func differences(
        of copies: StageCopies, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> [String] {
        let first = copies.first
        let second = copies.second
        guard first.layer?.diffID != second.layer?.diffID else { return [] }
        let here = Self.place(first, "the first time")
        let there = Self.place(second, "the second time")
        guard let one = first.layer, let other = second.layer else {
            return ["files were changed \(first.layer == nil ? there : here) only"]
        }
        try await fetcher.bring([one, other], report: report)
        let found = try await withTaskExecutorPreference(threads) { [store] in
            try store.layers.differences(of: one.diffID, other.diffID) { try Task.checkCancellation() }
        }
        let rest = found.count - found.first.count
        return found.first.map { $0.text(here, there) } + (rest > 0 ? ["and \(rest) more"] : [])
    }

    /// Names a copy by its node, or by `time` if it has no node name.
    private static func place(_ copy: StageCopies.Copy, _ time: String) -> String {
        copy.nodeName.isEmpty ? time : "on \(copy.nodeName)"
    }
}

extension FileDifference {
    fileprivate func text(_ here: String, _ there: String) -> String {
        func both(_ one: String, _ other: String) -> String { "\(one) \(here), \(other) \(there)" }
        let words =
            switch aspect {
            case .onlyFirst: "\(here) only"
            case .onlySecond: "\(there) only"
            case .kind: "different file type"
            case .permissions(let one, let other): both("mode \(String(one, radix: 8))", String(other, radix: 8))
            case .owner(let one, let other): both("owner \(one)", other)
            case .attributes: "different extended attributes"
            case .link(let one, let other): both("links to \(one)", "to \(other)")
            case .device: "different device number"
            case .size(let one, let other): both("\(one) bytes", "\(other) bytes")
            case .contents(let offset): "contents differ from byte \(offset)"
            case .digest: "contents differ"
            case .hidesLower: "the directory is opaque in only one of them"
            }
        return "\(path): \(words)"
    }
}

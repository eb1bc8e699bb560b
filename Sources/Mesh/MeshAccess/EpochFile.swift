// The epoch of the ledger that a host knows, as a file.
import FoundationEssentials
import Ledgers
import Linux
package import SystemPackage

/// The epoch that this host knows: a ledger of another one is refused (Publishing.md).
package struct EpochFile {
    private let path: FilePath

    private static let bytesMax = 256

    package init(folder: FilePath) { path = folder.appending("epoch") }

    package func read() throws -> String? {
        guard FileManager.default.fileExists(atPath: path.string) else { return nil }
        let text = try String(contentsOfFile: path.string, encoding: .utf8)
        let word = String(text.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
        guard !word.isEmpty, word.utf8.count <= Self.bytesMax else {
            throw LedgerError.unreadable("the file \(path)", "invalid epoch. Delete it to trust the ledger's epoch")
        }
        return word
    }

    package func write(_ epoch: String) throws {
        try FileManager.default.createDirectory(
            atPath: path.removingLastComponent().string, withIntermediateDirectories: true,
            attributes: [.posixPermissions: 0o700])
        try AtomicFile.write(Array((epoch + "\n").utf8), to: path, mode: 0o644, durability: .content)
    }
}

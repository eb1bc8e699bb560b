// Reads the version of a store's formats.
package import Linux
package import SystemPackage

/// The version is a number in a file at the store's root. A store without that file has version 0: it is new, or a
/// release up to 0.4.0 wrote it.
package enum StoreVersion {
    /// A change to a stored format raises this, and adds a step to `StoreMigration`.
    static let current = 2
    static let fileName = "store-version"
    private static let bytesMax = 32

    /// Returns the version, and throws if this program does not know it. A command calls this before it writes or
    /// deletes anything below `root`, which need not exist.
    @discardableResult
    package static func check(_ root: FilePath) throws(HostProblem) -> Int {
        let path = root.appending(fileName)
        guard Disk.status(path) != nil else { return 0 }
        func unknown(_ reason: String) -> HostProblem {
            HostProblem(
                cause: "the version of the store \(root) is unknown (\(reason))",
                cure: "restore that file, or choose another store")
        }
        let bytes: [UInt8]
        do { bytes = try Disk.read(path, atMost: bytesMax) ?? [] } catch { throw unknown("\(error)") }
        guard let version = Int(String(decoding: bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)), version > 0
        else { throw unknown("\(path) holds no version number") }
        guard version <= current else {
            throw HostProblem(
                cause: "the store \(root) has version \(version), and this weft knows only versions up to \(current)",
                cure: "upgrade weft, or choose another store")
        }
        return version
    }
}

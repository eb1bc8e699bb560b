// What copies have learned of a chain of layers, so that the next small copy need not look into each layer again.
import Linux

/// It has the complete listings of the directories that copies wrote to, as an overlay would show them. Paths are the names
/// from the root on.
package struct LowerOutline: Sendable {
    /// An outline that would have more names is dropped.
    private static let namesMax = 20_000

    private var listings: [[FileName]: [FileName: FileStatus.Kind]] = [:]
    /// Of directories without extended attributes.
    private var statuses: [[FileName]: FileStatus] = [:]
    private var nameCount = 0
    var accounts: Accounts?

    package init() {}

    /// The outer nil: unknown. The inner one: there is no such entry.
    func kind(of name: FileName, in parent: [FileName]) -> FileStatus.Kind?? {
        if let listing = listings[parent] { return .some(listing[name]) }
        guard let last = parent.last, let above = kind(of: last, in: parent.dropLast()), above != .directory else {
            return nil
        }
        return .some(nil)
    }

    func status(ofDirectory path: [FileName]) -> FileStatus? { statuses[path] }

    mutating func note(_ listing: [FileName: FileStatus.Kind], at path: [FileName]) {
        listings[path] = listing
        nameCount += listing.count
    }

    mutating func note(_ status: FileStatus, ofDirectory path: [FileName]) { statuses[path] = status }

    /// Puts the layer of a copy without an overlay on top. Such a layer removes nothing, and has a directory wherever a lower one
    /// has a directory at one of its paths. False if the outline is too large afterwards.
    mutating func add(_ directory: Handle, at path: [FileName] = []) throws -> Bool {
        for name in try Kernel.names(in: directory) {
            guard let status = try Kernel.status(name, at: directory) else { continue }
            let isNew = kind(of: name, in: path) == .some(nil)
            listings[path]?[name] = status.kind
            nameCount += isNew ? 1 : 0
            if (path + [name]).first == "etc" { accounts = nil }
            guard status.kind == .directory else { continue }
            if isNew { listings[path + [name]] = [:] }
            statuses[path + [name]] = status
            guard try add(Kernel.openDirectory(name, at: directory), at: path + [name]) else { return false }
        }
        return nameCount <= Self.namesMax
    }
}

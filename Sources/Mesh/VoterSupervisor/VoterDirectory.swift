// Manages a voter's directory: etcd's data, the state file, and the certificates that the node was sent.
import CommandSupport
import FoundationEssentials
import Ledgers
import MeshProtocol
import PKI
package import Settings
import SystemPackage

/// The directory keeps the state file outside etcd's data, so that a voter that has lost its data is not taken for a
/// new one.
struct VoterDirectory: Sendable {
    private let path: FilePath
    let files: LedgerFiles

    init(_ own: VoterSettings) {
        path = FilePath(own.data)
        files = own.files
    }

    /// etcd's data directory.
    var data: FilePath { path.appending("etcd") }

    var reserve: VoterReserve { VoterReserve(folder: path) }

    private var notePath: FilePath { path.appending("part") }

    /// etcd creates its write-ahead log last, after it has contacted the others. Before that it has voted for nothing.
    var hasData: Bool { CertificateFiles.exists(data.appending("member").appending("wal")) }

    var hasFiles: Bool {
        [files.certificate, files.key, files.authority].allSatisfy { CertificateFiles.exists(FilePath($0)) }
    }

    /// Throws if the file cannot be read: a voter that is wrongly taken for a new one could vote twice.
    func note() throws -> VoterNote? {
        guard let text = try CertificateFiles.readIfPresent(notePath) else { return nil }
        guard let note = VoterNote(text) else {
            throw UsageError("malformed voter state file \(notePath): run `weft mesh voter replace` to rejoin the node")
        }
        return note
    }

    func part(isNamed: Bool) throws -> VoterPart { VoterPart(try note(), hasData: hasData, isNamed: isNamed) }

    func write(_ note: VoterNote) throws {
        guard try self.note() != note else { return }
        try replace(by: note)
    }

    func makeData() throws {
        try FileManager.default.createDirectory(
            atPath: data.string, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    }

    /// Records that the node was removed, and deletes its etcd's data.
    func leave() throws {
        // The node was asked to join again while its old member was exiting.
        if !hasData, case .joining = try note() { return }
        try replace(by: .removed)
        try removeData()
    }

    /// The state file is written last, so a node that crashes before that keeps its earlier state.
    func join(_ order: VoterAssignment) throws {
        if let sent = order.files {
            try CertificateFiles.makeFolder(path)
            func write(_ bytes: [UInt8], _ path: String, isSecret: Bool) throws {
                try CertificateFiles.write(
                    String(decoding: bytes, as: UTF8.self), to: FilePath(path), isSecret: isSecret, replaces: true)
            }
            try write(sent.key, files.key, isSecret: true)
            try write(sent.certificate, files.certificate, isSecret: false)
            try write(sent.authority, files.authority, isSecret: false)
        }
        try removeData()
        try replace(by: .joining(VoterCircle(token: order.token, members: order.members)))
    }

    func cancelNewCluster() throws {
        guard !hasData, case .joining(let circle) = try note(), !circle.token.isEmpty else { return }
        CertificateFiles.remove(notePath)
    }

    private func replace(by note: VoterNote) throws {
        try CertificateFiles.makeFolder(path)
        try CertificateFiles.write(note.text, to: notePath, isSecret: false, replaces: true)
    }

    /// A stopping etcd may still write to the directory, so it is renamed first, which frees its name at once.
    private func removeData() throws {
        let gone = path.appending("etcd.gone")
        try? FileManager.default.removeItem(atPath: gone.string)
        guard CertificateFiles.exists(data) else { return }
        try FileManager.default.moveItem(atPath: data.string, toPath: gone.string)
        try? FileManager.default.removeItem(atPath: gone.string)
    }
}

extension VoterSettings {
    package var hasData: Bool { VoterDirectory(self).hasData }

    package func cancelNewLedger() throws { try VoterDirectory(self).cancelNewCluster() }

    /// Has the node start a new etcd cluster of one member at its next start, and at no later one.
    package func beginLedger() throws {
        try VoterDirectory(self).join(VoterAssignment(members: [], files: nil, token: "weft-ledger-" + EpochKey.draw()))
    }
}

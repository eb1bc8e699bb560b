// What a voter keeps on its disk: etcd's data, a note of its part in the ledger, and certificates that it was sent.
import CommandSupport
import FoundationEssentials
import Ledgers
import MeshProtocol
import PKI
package import Settings
import SystemPackage

struct VoterDirectory: Sendable {
    private let path: FilePath
    let files: LedgerFiles

    init(_ own: VoterSettings) { (path, files) = (FilePath(own.data), own.files) }

    /// Of etcd.
    var data: FilePath { path.appending("etcd") }

    var reserve: VoterReserve { VoterReserve(folder: path) }

    private var notePath: FilePath { path.appending("part") }

    /// The log is the last that etcd makes, once it has spoken to the others: before, it has agreed to nothing.
    var hasData: Bool { CertificateFiles.exists(data.appending("member").appending("wal")) }

    var hasFiles: Bool {
        [files.certificate, files.key, files.authority].allSatisfy { CertificateFiles.exists(FilePath($0)) }
    }

    /// Throws where it can't be read: who guesses that a voter is a new one lets it vote twice.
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

    /// The node is no member any more: what its etcd had is of no use to anybody.
    func leave() throws {
        // It was told to take part anew while its old member ended.
        if !hasData, case .joining = try note() { return }
        try replace(by: .removed)
        try removeData()
    }

    /// The note comes last: a node that dies before it is what it was.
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

    /// An etcd that is just being stopped may write to it yet: its name is free at once.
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

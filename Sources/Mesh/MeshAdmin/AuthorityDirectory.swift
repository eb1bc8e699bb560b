// The folder that `weft ca` works in: the authority, and a folder per node and client that is copied as it is.
import CommandSupport
import FoundationEssentials
import MeshProtocol
package import PKI
package import SystemPackage

/// `authority.pem`, `authority.key`, `denied`, `nodes/NAME/…`, `clients/NAME/…`.
package struct AuthorityDirectory {
    package struct Entry {
        package let role: PeerRole
        package let name: String
        package let folder: FilePath
        package let files: PeerFiles
    }

    package let path: FilePath

    package init(_ path: FilePath) { self.path = path }

    package var denied: FilePath { path.appending(DenyList.fileName) }

    package func entry(_ role: PeerRole, _ name: String) -> Entry {
        let folder = path.appending(role.rawValue + "s").appending(name)
        return Entry(role: role, name: name, folder: folder, files: PeerFiles(folder: folder, name: name))
    }

    /// Nil for who has none, and where it can't be read.
    package func certificate(_ role: PeerRole, _ name: String) -> CertifiedPeer? { try? entry(role, name).files.read() }

    /// The certificate whose classes a new one keeps. Throws where it is damaged: the default class may have more rights.
    package func predecessor(_ role: PeerRole, _ name: String) throws -> CertifiedPeer? {
        let files = entry(role, name).files
        guard CertificateFiles.exists(files.certificate) else { return nil }
        do { return try files.read() } catch {
            throw UsageError("cannot tell the class of `\(name)`, so state it explicitly: \(error)")
        }
    }

    /// Who has a certificate here, nodes first, by name.
    package func entries() -> [Entry] {
        PeerRole.allCases.flatMap { role in
            let folder = path.appending(role.rawValue + "s").string
            let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
            return names.filter { MeshName.problem($0) == nil }.sorted().map { entry(role, $0) }
                .filter { CertificateFiles.exists($0.files.certificate) }
        }
    }

    package func authority() throws -> MeshAuthority {
        guard CertificateFiles.exists(path.appending(AuthorityCertificate.fileName)) else {
            throw UsageError(
                "no CA found in \(path). Create one with `weft ca init`, or pass its directory with --dir.")
        }
        return try MeshAuthority(folder: path)
    }

    /// Certificate, key, authority and deny list in the folder of one node or client.
    @discardableResult
    package func issue(
        _ subject: CertificateSubject, by authority: MeshAuthority, seconds: Int64?, replaces: Bool
    ) throws -> IssuedRow {
        let entry = entry(subject.role, subject.name)
        try refuseNamesake(of: entry)
        let key = NodeKey()
        let issued = try authority.issue(
            subject, to: key.publicKey, seconds: seconds ?? subject.role.lifetime, now: Clock.seconds)
        try entry.files.write(issued, key: key, replaces: replaces)
        let copy = entry.folder.appending(AuthorityCertificate.fileName)
        try CertificateFiles.write(authority.certificate.pem, to: copy, isSecret: false, replaces: true)
        if subject.role == .node { try writeDenied(to: entry.folder) }
        return IssuedRow(issued.peer, entry)
    }

    // MARK: The ledger

    /// Nil where the mesh has none.
    package func ledgerAuthority() throws -> LedgerAuthority? { try LedgerAuthority(folder: path) }

    /// Made when it is first needed; `name` is the mesh's.
    package func makeLedgerAuthority(_ name: String) throws -> LedgerAuthority {
        if let authority = try ledgerAuthority() { return authority }
        let authority = try LedgerAuthority.create(name: name, now: Clock.seconds)
        try authority.write(to: path, replaces: false)
        return authority
    }

    /// A voter's certificate of the ledger, beside its own.
    package func issueLedger(to voter: CertificateSubject, by authority: LedgerAuthority) throws -> LedgerFile {
        try authority.issue(to: voter, in: entry(.node, voter.name).folder, now: Clock.seconds)
    }

    /// What `issueLedger` made, to be sent to the voter.
    func ledgerFiles(of voter: String) throws -> VoterFiles {
        let folder = entry(.node, voter).folder
        func read(_ name: String) throws -> [UInt8] { Array(try CertificateFiles.read(folder.appending(name)).utf8) }
        return VoterFiles(
            certificate: try read(LedgerFile.name), key: try read(LedgerFile.keyName),
            authority: try read(LedgerAuthority.certificateFileName))
    }

    /// A deny list speaks of names: a node and a client never share one.
    private func refuseNamesake(of entry: Entry) throws {
        let other = self.entry(entry.role == .node ? .client : .node, entry.name)
        guard CertificateFiles.exists(other.files.certificate) else { return }
        throw UsageError("`\(entry.name)` is already a \(other.role). Choose another name for the \(entry.role).")
    }

    private func writeDenied(to folder: FilePath) throws {
        let text = try CertificateFiles.readIfPresent(denied) ?? DenyList.heading
        try CertificateFiles.write(
            text, to: folder.appending(DenyList.fileName), isSecret: false, replaces: true)
    }

    /// Every node's copy of the deny list.
    package func spreadDenied() throws {
        for entry in entries() where entry.role == .node { try writeDenied(to: entry.folder) }
    }
}

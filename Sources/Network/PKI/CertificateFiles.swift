// Certificates and keys as files: read bounded, written whole or not at all, keys for their owner only.
import Glibc
import Linux
package import SystemPackage

// Safety: C strings and buffers live for one call.

package enum CertificateFiles {
    /// Bytes of a file with certificates, a key, or a list.
    package static let bytesMax = 1 << 20
    static let keyMode: CInterop.Mode = 0o600
    static let certificateMode: CInterop.Mode = 0o644
    static let folderMode: CInterop.Mode = 0o700
    /// What the group of a key has where its owner wants it to.
    private static let group: CInterop.Mode = 0o040
    /// What "others" may have.
    private static let others: CInterop.Mode = 0o007

    package static func read(_ path: FilePath) throws(AuthorityError) -> String {
        guard let text = try text(path, isKey: false) else { throw .missing(path: path.string) }
        return text
    }

    package static func readBytes(_ path: FilePath) throws(AuthorityError) -> [UInt8] {
        guard let bytes = try bytes(path, isKey: false) else { throw .missing(path: path.string) }
        return bytes
    }

    /// Nil when there is no file.
    package static func readIfPresent(_ path: FilePath, atMost limit: Int = bytesMax) throws(AuthorityError) -> String?
    {
        try text(path, isKey: false, limit)
    }

    /// A private key's text; refused when everybody may open the file.
    static func readKey(_ path: FilePath) throws(AuthorityError) -> String {
        guard let text = try text(path, isKey: true) else { throw .missing(path: path.string) }
        return text
    }

    /// The certificates of a PEM file, without its keys.
    package static func certificates(in path: FilePath) throws(AuthorityError) -> String {
        let text = try read(path)
        let documents = ((try? PEMDocument.all(in: text)) ?? []).filter { $0.label == Certificate.pemLabel }
        guard !documents.isEmpty else { throw .unreadable(what: path.string, why: "it has no PEM certificate") }
        return documents.map(\.text).joined()
    }

    package static func exists(_ path: FilePath) -> Bool { unsafe access(path.string, F_OK) == 0 }

    /// The folder and those above it; the folder itself for its owner only when it is new.
    package static func makeFolder(_ path: FilePath) throws(AuthorityError) {
        var above: FilePath = path.isAbsolute ? "/" : "."
        for component in path.components {
            above.append(component)
            let code = unsafe mkdir(above.string, above.components.count == path.components.count ? folderMode : 0o755)
            guard code == 0 || errno == EEXIST || errno == EISDIR else { throw failure("create the directory", above) }
            if code == 0, let user = Rootless.fileOwner, unsafe lchown(above.string, user.uid, user.gid) != 0 {
                throw failure("create the directory", above)
            }
        }
    }

    /// Beside its place, synced, then moved there: a reader finds the old file or the new one.
    /// - Parameter old: whose owner has the new file, too; nil: that of the file that it replaces.
    package static func write(
        _ text: String, to path: FilePath, isSecret: Bool, replaces: Bool, ownedAs old: FilePath? = nil
    ) throws(AuthorityError) {
        if !replaces, exists(path) { throw .exists(path: path.string) }
        let owner = owner(of: old ?? path)
        let mode = isSecret ? keyMode | (owner?.st_mode ?? 0) & group : certificateMode
        let isPlaced: Bool
        do throws(SystemError) {
            let file = try AtomicFile(path, mode: mode, durability: .content)
            let raw = file.descriptor.rawValue
            if let ids = Rootless.fileOwner ?? owner.map({ FileOwner(uid: $0.st_uid, gid: $0.st_gid) }) {
                try Kernel.check(fchown(raw, ids.uid, ids.gid), "write", path.string)
            }
            // The user's mask took bits away.
            try Kernel.check(fchmod(raw, mode), "write", path.string)
            try file.append(Array(text.utf8))
            if replaces { return try file.commit() }
            isPlaced = try file.commitIfAbsent()
        } catch { throw .file(action: "write", path: path.string, code: error.code) }
        guard isPlaced else { throw .exists(path: path.string) }
    }

    /// Who has a file, for root to leave it to them; nil without such a file, and for others, who can give nothing away.
    private static func owner(of path: FilePath) -> stat? {
        var status = stat()
        guard UserAccount.effectiveID == 0, unsafe stat(path.string, &status) == 0 else { return nil }
        return status
    }

    /// Tries to take a lock: 5 s together, and who holds it only writes two small files.
    static let lockTriesMax = 250
    /// Between two looks at what another process is about to change.
    private static let pauseMicroseconds: UInt32 = 20_000

    static func pause() { usleep(pauseMicroseconds) }

    /// Runs `body` while no other process does the same; the lock is free as soon as its holder is dead. One that is only
    /// stopped keeps it: then this throws `locked`.
    /// - Parameter other: whose owner can take the lock, too.
    static func locked(
        by path: FilePath, ownedAs other: FilePath, triesMax: Int = lockTriesMax,
        _ body: () throws(AuthorityError) -> Void
    ) throws(AuthorityError) {
        // A file that is there is not given away: in somebody's folder it may be a link to any other.
        if !exists(path) { try? write("", to: path, isSecret: true, replaces: false, ownedAs: other) }
        let lock: Flock
        do { lock = try Flock(path) } catch { throw AuthorityError(error, "lock", path) }
        defer { lock.release() }
        func take() throws(AuthorityError) -> Bool {
            do { return try lock.take() } catch { throw AuthorityError(error, "lock", path) }
        }
        var tries = 1
        while try !take() {
            guard tries < triesMax else { throw .locked(path: path.string) }
            tries += 1
            pause()
        }
        try body()
    }

    /// The same for work that has a result.
    package static func withLock<Value>(_ path: FilePath, _ body: () throws -> Value) throws -> Value {
        var result = Result<Value, any Error>.failure(AuthorityError.locked(path: path.string))
        try locked(by: path, ownedAs: path) { result = Result(catching: body) }
        return try result.get()
    }

    static func move(_ path: FilePath, to target: FilePath) throws(AuthorityError) {
        guard unsafe rename(path.string, target.string) == 0 else { throw failure("write", target) }
    }

    package static func remove(_ path: FilePath) { _ = unsafe unlink(path.string) }

    private static func text(_ path: FilePath, isKey: Bool, _ limit: Int = bytesMax) throws(AuthorityError) -> String? {
        try bytes(path, isKey: isKey, limit).map { String(decoding: $0, as: UTF8.self) }
    }

    private static func bytes(_ path: FilePath, isKey: Bool, _ limit: Int = bytesMax) throws(AuthorityError) -> [UInt8]?
    {
        do {
            let file = try FileDescriptor.open(path, .readOnly, options: [.closeOnExec])
            return try file.closeAfter {
                var status = stat()
                guard unsafe fstat(file.rawValue, &status) == 0 else { throw Errno(rawValue: errno) }
                guard !isKey || status.st_mode & others == 0 else {
                    throw AuthorityError.openKey(path: path.string, mode: status.st_mode)
                }
                return try all(of: file, path, limit)
            }
        } catch {
            if error as? Errno == .noSuchFileOrDirectory { return nil }
            throw AuthorityError(error, "read", path)
        }
    }

    private static func all(of file: FileDescriptor, _ path: FilePath, _ limit: Int) throws -> [UInt8] {
        var bytes: [UInt8] = []
        var part = [UInt8](repeating: 0, count: 1 << 14)
        while true {
            let count = try unsafe part.withUnsafeMutableBytes { try unsafe file.read(into: $0) }
            if count == 0 { return bytes }
            bytes += part[..<count]
            guard bytes.count <= limit else { throw AuthorityError.tooLarge(path: path.string, bytesMax: limit) }
        }
    }

    static func failure(_ action: String, _ path: FilePath) -> AuthorityError {
        .file(action: action, path: path.string, code: errno)
    }
}

extension AuthorityError {
    /// Any error of a file call, with what was tried.
    init(_ error: any Error, _ action: String, _ path: FilePath) {
        switch error {
        case let known as AuthorityError: self = known
        case let code as Errno: self = .file(action: action, path: path.string, code: code.rawValue)
        default: self = .file(action: action, path: path.string, code: EIO)
        }
    }
}

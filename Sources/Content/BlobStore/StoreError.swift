// Defines the errors of the store.
package import Digests
import Layers
package import SystemPackage

/// Each error describes itself in words that are meant for the person who runs the build.
package enum StoreError: Error, Equatable, CustomStringConvertible {
    case system(action: String, path: String, code: Errno)
    case absentBlob(BlobDigest)
    case absentLayer(BlobDigest)
    /// The stored or received bytes are not those that the digest names; they were removed.
    case corrupt(expected: BlobDigest, actual: BlobDigest)
    case wrongSize(of: String, expected: Int64, actual: Int64)
    case tooLarge(what: String, byteCount: Int64, allowed: Int64)
    /// Another process is writing it.
    case busy(what: String)
    /// The layer's directory does not give the layer's bytes again.
    case notReproducible(expected: BlobDigest, actual: BlobDigest)
    case badName(kind: String, name: String)
    /// SQLite has failed for another reason than a system call.
    case index(path: String, String)

    package var description: String {
        switch self {
        case .system(let action, let path, .noSpace), .system(let action, let path, .diskQuotaExceeded):
            "cannot \(action) \(path): no space is left on the disk; free disk space and build again"
        case .system(let action, let path, .improperLink):
            "cannot \(action) \(path): it is on a different file system than the store"
        case .system(let action, let path, let code): "cannot \(action) \(path): \(code.description)"
        case .absentBlob(let digest): "blob \(digest) is not in the store"
        case .absentLayer(let digest): "layer \(digest) is not in the store"
        case .corrupt(let expected, let actual):
            "blob \(expected) is damaged (its actual digest is \(actual)); it was removed and has to be fetched again"
        case .wrongSize(let what, let expected, let actual):
            "\(what) should have \(expected) bytes and has \(actual)"
        case .tooLarge(let what, let byteCount, let allowed):
            "\(what) has \(byteCount) bytes; the limit is \(allowed)"
        case .busy(let what): "another process is writing \(what)"
        case .notReproducible(let expected, let actual):
            "layer \(expected) cannot be recreated from its files, whose digest is now \(actual); fetch its blob "
                + "instead, or build again"
        case .index(let path, let reason):
            "cannot use the index \(path): \(reason); if another weft process on this store is suspended, resume or end it"
        case .badName(let kind, let name):
            "\"\(name)\" is not a valid \(kind) name: use letters, digits, \"_\", \".\" and \"-\""
        }
    }

    /// The blob is absent, or was damaged and removed, so another fetch may help.
    package var isMissingBlob: Bool {
        switch self {
        case .absentBlob, .corrupt: true
        default: false
        }
    }

    package var isDiskFull: Bool {
        guard case .system(_, _, let code) = self else { return false }
        return code == .noSpace || code == .diskQuotaExceeded
    }

    package static func isDiskFull(_ error: any Error) -> Bool {
        (error as? StoreError)?.isDiskFull == true || (error as? LayerError)?.isDiskFull == true
    }
}

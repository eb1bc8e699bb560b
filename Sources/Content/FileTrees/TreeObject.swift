// Git's encoding of a directory, written to get its id.
import Digests

struct TreeObject {
    private var bytes: [UInt8] = []

    /// Entries must come in git's order.
    mutating func add(_ name: some Collection<UInt8>, kind: FileKind, id: ObjectID) {
        bytes += kind.gitMode.utf8
        bytes.append(UInt8(ascii: " "))
        bytes += name
        bytes.append(0)
        bytes += id.bytes
    }

    /// Nil without entries: git has no empty directories.
    func id(_ algorithm: HashAlgorithm) -> ObjectID? {
        if bytes.isEmpty { return nil }
        var hasher = Hasher(algorithm)
        hasher.update("tree \(bytes.count)\0")
        hasher.update(bytes)
        return ObjectID(bytes: hasher.finish())
    }
}

extension FileKind {
    /// As a tree object spells it.
    fileprivate var gitMode: String {
        switch self {
        case .directory: "40000"
        case .file: "100644"
        case .executable: "100755"
        case .link: "120000"
        case .submodule: "160000"
        }
    }
}

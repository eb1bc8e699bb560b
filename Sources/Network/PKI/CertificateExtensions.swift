// The extensions of a certificate or request, read strictly: a property is nil when absent and throws when malformed.
import COpenSSL

struct CertificateExtensions {
    typealias OID = CertificateExtension.OID

    /// Extensions of one certificate, and extended key usages of one extension.
    private static let countMax = 32

    let all: [CertificateExtension]

    init(_ stack: OpaquePointer?) throws {
        all = try unsafe LibCrypto.map(stack) { try unsafe CertificateExtension(OpaquePointer($0)) }
        try Self.checkDistinct(all.map(\.oid))
    }

    private static func checkDistinct(_ oids: [String]) throws {
        guard oids.count <= countMax, Set(oids).count == oids.count else {
            throw CryptoFailure("there are more than \(countMax) OIDs, or one is repeated")
        }
    }

    func firstCritical(notIn known: Set<String>) -> String? {
        all.first { $0.isCritical && !known.contains($0.oid) }?.oid
    }

    /// The basic constraints.
    var isCA: Bool? {
        get throws {
            try unsafe read(OID.basicConstraints) { pointer in
                let constraints = unsafe pointer.load(as: BASIC_CONSTRAINTS.self)
                let isCA = unsafe constraints.ca != 0
                guard let limit = unsafe constraints.pathlen else { return isCA }
                guard isCA, unsafe ASN1_INTEGER_get(limit) >= 0 else {
                    throw CryptoFailure("the path length is not valid")
                }
                return true
            }
        }
    }

    /// The bits; `digitalSignature` is the highest of the first byte.
    var keyUsage: [UInt8]? {
        get throws {
            try unsafe read(OID.keyUsage) { pointer in
                let string = unsafe pointer.assumingMemoryBound(to: ASN1_BIT_STRING.self)
                let bits = unsafe LibCrypto.bytes(string)
                let unused = unsafe string.pointee.flags & 7
                // DER drops trailing zeros, and nine bits are defined.
                guard (bits.last?.trailingZeroBitCount ?? 0) == unused, 8 * bits.count - unused <= 9 else {
                    throw CryptoFailure("the key usage is not valid")
                }
                return bits
            }
        }
    }

    /// OIDs.
    var extendedKeyUsage: [String]? {
        get throws {
            try unsafe read(OID.extendedKeyUsage) { stack in
                let usages = try unsafe LibCrypto.map(OpaquePointer(stack)) {
                    try unsafe LibCrypto.oid(OpaquePointer($0))
                }
                try Self.checkDistinct(usages)
                return usages
            }
        }
    }

    var alternativeNames: [AlternativeName]? {
        get throws {
            try unsafe read(OID.subjectAlternativeName) { stack in
                try unsafe LibCrypto.map(OpaquePointer(stack)) {
                    try unsafe AlternativeName($0.assumingMemoryBound(to: GENERAL_NAME.self))
                }
            }
        }
    }

    var subjectKeyIdentifier: [UInt8]? {
        get throws {
            try unsafe read(OID.subjectKeyIdentifier) {
                unsafe LibCrypto.bytes($0.assumingMemoryBound(to: ASN1_OCTET_STRING.self))
            }
        }
    }

    /// The names that are permitted or excluded.
    var nameConstraints: [AlternativeName]? {
        get throws {
            try unsafe read(OID.nameConstraints) { pointer in
                let constraints = unsafe pointer.load(as: NAME_CONSTRAINTS.self)
                return try unsafe Self.bases(of: constraints.permittedSubtrees)
                    + Self.bases(of: constraints.excludedSubtrees)
            }
        }
    }

    private static func bases(of subtrees: OpaquePointer?) throws -> [AlternativeName] {
        try unsafe LibCrypto.map(subtrees) { try unsafe AlternativeName($0.load(as: GENERAL_SUBTREE.self).base) }
    }

    /// - Parameter convert: borrows the structure that libcrypto has for this extension.
    private func read<Value>(_ oid: String, _ convert: (UnsafeMutableRawPointer) throws -> Value) throws -> Value? {
        guard let der = all.first(where: { $0.oid == oid })?.value else { return nil }
        defer { LibCrypto.clearErrors() }
        let item = try unsafe LibCrypto.require(X509V3_EXT_get_nid(OBJ_txt2nid(oid))?.pointee.it?())
        let value = try unsafe LibCrypto.decode(der) { unsafe ASN1_item_d2i(nil, $0, $1, item) }
        defer { unsafe ASN1_item_free(value, item) }
        // An implicit tag hides from `DER` that a string comes in pieces.
        let encoded = try unsafe LibCrypto.encode { unsafe ASN1_item_i2d(value, $0, item) }
        guard encoded == der else { throw CryptoFailure("an extension is not DER") }
        return try unsafe convert(UnsafeMutableRawPointer(value))
    }
}

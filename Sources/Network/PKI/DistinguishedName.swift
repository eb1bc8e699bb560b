// The subject or issuer of a certificate. Two are equal when their encodings are.
import COpenSSL

struct DistinguishedName: Equatable {
    private let der: [UInt8]
    /// Nil unless the name is one common name and nothing else.
    let onlyCommonName: String?

    init(commonName: String) throws {
        let name = try unsafe LibCrypto.require(X509_NAME_new())
        defer { unsafe X509_NAME_free(name) }
        // With MBSTRING_UTF8 libcrypto would refuse more than 64 characters; `weft mesh NAME` has up to 73.
        let bytes = Array(commonName.utf8)
        try unsafe LibCrypto.check(
            X509_NAME_add_entry_by_NID(name, NID_commonName, V_ASN1_UTF8STRING, bytes, Int32(bytes.count), -1, 0))
        try unsafe self.init(name)
    }

    init(_ name: OpaquePointer?) throws {
        der = try unsafe LibCrypto.encode { unsafe i2d_X509_NAME(name, $0) }
        onlyCommonName = unsafe Self.onlyCommonName(of: name)
    }

    private static func onlyCommonName(of name: OpaquePointer?) -> String? {
        guard unsafe X509_NAME_entry_count(name) == 1, let entry = unsafe X509_NAME_get_entry(name, 0),
            unsafe OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry)) == NID_commonName,
            let value = unsafe X509_NAME_ENTRY_get_data(entry)
        else { return nil }
        let bytes = unsafe LibCrypto.bytes(value)
        let isText =
            switch unsafe ASN1_STRING_type(value) {
            case V_ASN1_UTF8STRING: true
            case V_ASN1_IA5STRING: bytes.allSatisfy { $0 < 0x80 }
            case V_ASN1_PRINTABLESTRING: bytes.allSatisfy(isPrintable)
            default: false
            }
        return isText ? String(validating: bytes, as: UTF8.self) : nil
    }

    /// X.680, section 41.4.
    private static func isPrintable(_ byte: UInt8) -> Bool {
        let character = Character(Unicode.Scalar(byte))
        return character.isASCII && (character.isLetter || character.isNumber || " '()+,-./:=?".contains(character))
    }

    /// - Parameter set: a function of libcrypto that copies the name.
    func copy(with set: (OpaquePointer) -> Int32) throws {
        let name = try unsafe LibCrypto.decode(der) { unsafe d2i_X509_NAME(nil, $0, $1) }
        defer { unsafe X509_NAME_free(name) }
        try unsafe LibCrypto.check(set(name))
    }
}

// One subject alternative name: a GeneralName of RFC 5280, section 4.2.1.6.
import COpenSSL

enum AlternativeName: Equatable {
    case dns(String)
    case ip([UInt8])
    case uri(String)
    /// Read, never written.
    case other

    init(_ name: UnsafePointer<GENERAL_NAME>) throws {
        var type: Int32 = 0
        let value = unsafe GENERAL_NAME_get0_value(name, &type)
        guard [GEN_DNS, GEN_IPADD, GEN_URI, GEN_EMAIL].contains(type) else {
            self = .other
            return
        }
        let bytes = unsafe LibCrypto.bytes(value?.assumingMemoryBound(to: ASN1_STRING.self))
        guard type == GEN_IPADD || bytes.allSatisfy({ $0 < 0x80 }) else { throw CryptoFailure("a name is not ASCII") }
        switch type {
        case GEN_DNS: self = .dns(String(decoding: bytes, as: UTF8.self))
        case GEN_IPADD: self = .ip(bytes)
        case GEN_URI: self = .uri(String(decoding: bytes, as: UTF8.self))
        default: self = .other
        }
    }

    /// - Parameter stack: a GENERAL_NAMES, which owns the new entry.
    func append(to stack: OpaquePointer) throws {
        let (type, bytes): (Int32, [UInt8])
        switch self {
        case .dns(let text):
            type = GEN_DNS
            bytes = Array(text.utf8)
        case .ip(let address):
            type = GEN_IPADD
            bytes = address
        case .uri(let text):
            type = GEN_URI
            bytes = Array(text.utf8)
        case .other: throw CryptoFailure("only DNS names, IP addresses and URIs are written")
        }
        let name = try unsafe LibCrypto.require(GENERAL_NAME_new())
        do {
            let value = try unsafe LibCrypto.string(
                bytes, type: type == GEN_IPADD ? V_ASN1_OCTET_STRING : V_ASN1_IA5STRING)
            unsafe GENERAL_NAME_set0_value(name, type, value)
            try unsafe LibCrypto.check(OPENSSL_sk_push(stack, name))
        } catch {
            unsafe GENERAL_NAME_free(name)
            throw error
        }
    }
}

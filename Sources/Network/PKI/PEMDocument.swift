// PEM documents: written in the strict form of RFC 7468, section 3, and read in any form that OpenSSL takes.
import COpenSSL

struct PEMDocument {
    private static let lineBytes = 64
    /// `ERR_REASON_MASK`, which Swift does not import.
    private static let reasonMask: UInt = 0x7f_ffff

    let label: String
    let der: [UInt8]

    /// Ends with a newline.
    var text: String {
        "-----BEGIN \(label)-----\n" + lines.map { String(decoding: $0, as: UTF8.self) + "\n" }.joined()
            + "-----END \(label)-----\n"
    }

    private var lines: [ArraySlice<UInt8>] {
        var base64 = [UInt8](repeating: 0, count: (der.count + 2) / 3 * 4 + 1)
        let count = Int(unsafe EVP_EncodeBlock(&base64, der, Int32(clamping: der.count)))
        return stride(from: 0, to: count, by: Self.lineBytes).map { base64[$0..<min($0 + Self.lineBytes, count)] }
    }

    /// Reads as libcrypto does. Text before, between and after the documents is ignored.
    static func all(in text: String) throws -> [PEMDocument] { try read(text, countMax: .max) }

    static func first(in text: String) -> PEMDocument? { try? read(text, countMax: 1).first }

    private static func read(_ text: String, countMax: Int) throws -> [PEMDocument] {
        defer { LibCrypto.clearErrors() }
        let input = try unsafe LibCrypto.require(BIO_new(BIO_s_mem()))
        defer { unsafe BIO_free(input) }
        guard unsafe BIO_write(input, text, Int32(clamping: text.utf8.count)) > 0 else { return [] }
        var documents: [PEMDocument] = []
        while documents.count < countMax, let document = try unsafe next(from: input) { documents.append(document) }
        return documents
    }

    /// Nil at the end of the text.
    private static func next(from input: OpaquePointer) throws -> PEMDocument? {
        var label: UnsafeMutablePointer<CChar>?
        var headers: UnsafeMutablePointer<CChar>?
        var der: UnsafeMutablePointer<UInt8>?
        var count = 0
        guard unsafe PEM_read_bio(input, &label, &headers, &der, &count) == 1, let label = unsafe label else {
            guard ERR_peek_last_error() & reasonMask == PEM_R_NO_START_LINE else {
                throw CryptoFailure("a PEM document is damaged or has no end")
            }
            return nil
        }
        defer {
            unsafe CRYPTO_free(label, nil, 0)
            unsafe CRYPTO_free(headers, nil, 0)
            unsafe CRYPTO_clear_free(der, count, nil, 0)
        }
        let bytes = unsafe Array(UnsafeBufferPointer(start: der, count: count))
        switch unsafe String(cString: label) {
        case "X509 CERTIFICATE": return PEMDocument(label: Certificate.pemLabel, der: bytes)
        // OpenSSL's own trust settings follow the certificate.
        case "TRUSTED CERTIFICATE": return PEMDocument(label: Certificate.pemLabel, der: DER.firstValue(of: bytes))
        case let label: return PEMDocument(label: label, der: bytes)
        }
    }
}

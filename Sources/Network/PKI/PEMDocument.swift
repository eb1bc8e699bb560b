// PEM in the strict form of RFC 7468, section 3: libcrypto's reader also accepts headers and lines of any length.
import COpenSSL

struct PEMDocument {
    private static let lineBytes = 64
    private static let dashes = Array("-----".utf8)
    private static let begin = Array("-----BEGIN ".utf8)
    private static let newline = UInt8(ascii: "\n")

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

    /// Text before, between and after the documents is ignored.
    static func all(in text: String) throws -> [PEMDocument] {
        var rest = Array(text.utf8)[...]
        var documents: [PEMDocument] = []
        while let start = rest.firstRange(of: begin), let labelEnd = rest[start.upperBound...].firstRange(of: dashes) {
            let label = String(decoding: rest[start.upperBound..<labelEnd.lowerBound], as: UTF8.self)
            rest = rest[labelEnd.upperBound...]
            guard rest.first == newline || rest.starts(with: "\r\n".utf8) else { break }
            guard let end = rest.firstRange(of: Array("-----END \(label)-----".utf8)) else {
                throw CryptoFailure("a PEM document has no end")
            }
            documents.append(try decode(rest[..<end.lowerBound], label: label))
            rest = rest[end.upperBound...]
        }
        return documents
    }

    /// The first document as libcrypto reads it, for files that other programs have written.
    static func first(in text: String) -> PEMDocument? {
        defer { LibCrypto.clearErrors() }
        guard let input = unsafe BIO_new(BIO_s_mem()) else { return nil }
        defer { unsafe BIO_free(input) }
        var (label, headers): (UnsafeMutablePointer<CChar>?, UnsafeMutablePointer<CChar>?) = (nil, nil)
        var der: UnsafeMutablePointer<UInt8>?
        var count = 0
        guard unsafe BIO_write(input, text, Int32(clamping: text.utf8.count)) > 0,
            unsafe PEM_read_bio(input, &label, &headers, &der, &count) == 1, let label = unsafe label
        else { return nil }
        defer {
            unsafe CRYPTO_free(label, nil, 0)
            unsafe CRYPTO_free(headers, nil, 0)
            unsafe CRYPTO_clear_free(der, count, nil, 0)
        }
        return unsafe PEMDocument(
            label: String(cString: label), der: Array(UnsafeBufferPointer(start: der, count: count)))
    }

    /// - Parameter body: from the line break after the first marker up to the second marker.
    private static func decode(_ body: ArraySlice<UInt8>, label: String) throws -> PEMDocument {
        let lines = body.split(separator: newline, omittingEmptySubsequences: false).dropFirst().dropLast()
            .map { $0.last == UInt8(ascii: "\r") ? $0.dropLast() : $0 }
        let base64 = Array(lines.joined())
        var bytes = [UInt8](repeating: 0, count: base64.count)
        // The count includes a zero byte for each `=`.
        let count = Int(unsafe EVP_DecodeBlock(&bytes, base64, Int32(clamping: base64.count)))
        let padding = base64.suffix(2).count { $0 == UInt8(ascii: "=") }
        let document = PEMDocument(label: label, der: Array(bytes.prefix(max(count - padding, 0))))
        guard body.last == newline, !document.der.isEmpty, document.lines == lines else {
            throw CryptoFailure("a PEM document is not base64 in lines of \(lineBytes) characters")
        }
        return document
    }
}

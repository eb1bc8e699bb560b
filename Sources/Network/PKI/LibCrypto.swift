// The calling conventions of libcrypto in Swift: results, DER in and out, strings and stacks.
import COpenSSL

// Safety: in this module an object of libcrypto is freed by a `defer` of the function that made it, or by the `deinit` of
// `Certificate` or `Key`. Results of `get0` functions and entries of stacks are borrowed, and copied before their owner goes.

/// A call of libcrypto failed, or it returned what this module does not accept.
struct CryptoFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

package enum LibCrypto {
    /// Empties the thread's error queue, where TLS would take an entry for its own. Calls that succeed add entries, too.
    static func clearErrors() { ERR_clear_error() }

    private static func failure() -> CryptoFailure {
        defer { clearErrors() }
        guard let reason = unsafe ERR_reason_error_string(ERR_peek_error()) else {
            return CryptoFailure("libcrypto failed")
        }
        return CryptoFailure(unsafe String(cString: reason))
    }

    package static func check(_ result: Int32) throws {
        guard result > 0 else { throw failure() }
    }

    package static func require<Pointer>(_ pointer: Pointer?) throws -> Pointer {
        guard let pointer else { throw failure() }
        return pointer
    }

    /// What an `i2d_` function writes.
    static func encode(_ i2d: (UnsafeMutablePointer<UnsafeMutablePointer<UInt8>?>?) -> Int32) throws -> [UInt8] {
        var start: UnsafeMutablePointer<UInt8>?
        let count = unsafe i2d(&start)
        defer { unsafe CRYPTO_clear_free(start, Int(max(count, 0)), nil, 0) }
        try check(count)
        return unsafe Array(UnsafeBufferPointer(start: start, count: Int(count)))
    }

    /// What a `d2i_` function reads, for the caller to free. `der` must be one value in DER and nothing more.
    static func decode<Pointer>(
        _ der: [UInt8], _ d2i: (UnsafeMutablePointer<UnsafePointer<UInt8>?>, Int) -> Pointer?
    ) throws -> Pointer {
        guard DER.isValid(der) else { throw CryptoFailure("it is not DER") }
        let pointer = unsafe der.withUnsafeBufferPointer { buffer in
            var start = buffer.baseAddress
            return unsafe d2i(&start, buffer.count)
        }
        return try require(pointer)
    }

    static func bytes(_ string: UnsafePointer<ASN1_STRING>?) -> [UInt8] {
        guard let string = unsafe string else { return [] }
        return unsafe Array(
            UnsafeBufferPointer(start: ASN1_STRING_get0_data(string), count: Int(ASN1_STRING_length(string))))
    }

    /// A new string of an ASN.1 type, for the caller to free or hand over.
    static func string(_ bytes: [UInt8], type: Int32) throws -> UnsafeMutablePointer<ASN1_STRING> {
        let string = try unsafe require(ASN1_STRING_type_new(type))
        guard unsafe ASN1_STRING_set(string, bytes, Int32(clamping: bytes.count)) == 1 else {
            unsafe ASN1_STRING_free(string)
            throw failure()
        }
        return unsafe string
    }

    /// Reads each entry of a `STACK_OF`; a missing stack is empty.
    static func map<Value>(_ stack: OpaquePointer?, _ read: (UnsafeMutableRawPointer) throws -> Value) throws -> [Value]
    {
        let count = unsafe OPENSSL_sk_num(stack)
        return try (0..<max(count, 0)).map { try unsafe read(require(OPENSSL_sk_value(stack, $0))) }
    }

    /// In dotted form: `2.5.29.19`.
    static func oid(_ object: OpaquePointer?) throws -> String {
        let count = unsafe OBJ_obj2txt(nil, 0, object, 1)
        try check(count)
        var buffer = [CChar](repeating: 0, count: Int(count) + 1)
        try unsafe check(OBJ_obj2txt(&buffer, count + 1, object, 1))
        let text = String(decoding: buffer.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        guard text.split(separator: ".").allSatisfy({ UInt64($0) != nil }) else {
            throw CryptoFailure("an OID has an arc of more than 64 bits")
        }
        return text
    }
}

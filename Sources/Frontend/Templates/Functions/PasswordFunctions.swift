// sprig's password hashes, derived passwords and AES. Where sprig returns a message instead of failing, so do these.
import GoCompat

enum PasswordFunctions {
    /// What bcrypt or scrypt costs: a loop of them must reach the step limit soon.
    private static let passwordHashSteps = 200_000
    private static let bcryptBytesMax = 72
    private static let blockBytes = 16

    static func addPasswords(_ table: inout [String: TemplateFunction]) {
        table.add("bcrypt", 1) { (call) throws(FunctionFailure) in .string(try bcrypt(try call.bytes(0), call)) }
        table.add("htpasswd", 2) { (call) throws(FunctionFailure) in
            let user = try call.string(0)
            let password = try call.bytes(1)
            guard !user.utf8.contains(UInt8(ascii: ":")) else { return try call.made("invalid username: " + user) }
            return try call.made(user + ":" + bcrypt(password, call))
        }
        table.add("derivePassword", 5) { (call) throws(FunctionFailure) in try call.made(derivedPassword(call)) }
        table.add("encryptAES", 2) { (call) throws(FunctionFailure) in
            let key = try aesKey(call)
            let text = try call.bytes(1)
            guard !text.isEmpty else { return .string("") }
            let host = try call.varyingHost()
            let iv = host.randomBytes(blockBytes)
            let padding = blockBytes - text.count % blockBytes
            let blocks = text + repeatElement(UInt8(padding), count: padding)
            return try call.made(Base64.encode(iv + host.crypto.aes(blocks, key: key, iv: iv, encrypts: true)))
        }
        table.add("decryptAES", 2) { (call) throws(FunctionFailure) in try call.made(decrypted(call)) }
    }

    private static func bcrypt(_ password: [UInt8], _ call: TemplateCall) throws(FunctionFailure) -> String {
        guard password.count <= bcryptBytesMax else {
            return "failed to encrypt string with bcrypt: bcrypt: password length exceeds \(bcryptBytesMax) bytes"
        }
        try call.budget.spend(steps: passwordHashSteps)
        let host = try call.varyingHost()
        return try host.crypto.bcrypt(password, cost: 10, salt: host.randomBytes(16))
    }

    // MARK: AES

    /// The password itself, cut or filled with zeros to 32 bytes.
    private static func aesKey(_ call: TemplateCall) throws(FunctionFailure) -> [UInt8] {
        Array((try call.bytes(0).prefix(32) + repeatElement(0, count: 32)).prefix(32))
    }

    /// sprig takes the last byte for the length of the padding and checks nothing else.
    private static func decrypted(_ call: TemplateCall) throws(FunctionFailure) -> String {
        let key = try aesKey(call)
        let text = try call.string(1)
        guard !text.isEmpty else { return "" }
        guard let bytes = Base64.decode(lines: text), bytes.count > blockBytes, bytes.count % blockBytes == 0 else {
            throw FunctionFailure("the input is not what `encryptAES` returns: base64 of an IV and of whole blocks.")
        }
        let plain = try call.crypto().aes(
            Array(bytes[blockBytes...]), key: key, iv: Array(bytes[..<blockBytes]), encrypts: false)
        guard let padding = plain.last, Int(padding) <= plain.count,
            let result = String(validating: plain.dropLast(Int(padding)), as: UTF8.self)
        else { throw FunctionFailure("the result is not UTF-8 text. Check the password.") }
        return result
    }

    // MARK: Master Password, version 3

    private static let passwordPatterns: [String: String] = [
        "maximum": "anoxxxxxxxxxxxxxxxxx axxxxxxxxxxxxxxxxxno",
        "long": """
        CvcvnoCvcvCvcv CvcvCvcvnoCvcv CvcvCvcvCvcvno CvccnoCvcvCvcv CvccCvcvnoCvcv CvccCvcvCvcvno CvcvnoCvccCvcv \
        CvcvCvccnoCvcv CvcvCvccCvcvno CvcvnoCvcvCvcc CvcvCvcvnoCvcc CvcvCvcvCvccno CvccnoCvccCvcv CvccCvccnoCvcv \
        CvccCvccCvcvno CvcvnoCvccCvcc CvcvCvccnoCvcc CvcvCvccCvccno CvccnoCvcvCvcc CvccCvcvnoCvcc CvccCvcvCvccno
        """,
        "medium": "CvcnoCvc CvcCvcno", "short": "Cvcn", "basic": "aaanaaan aannaaan aaannaaa", "pin": "nnnn",
    ]

    private static func passwordAlphabet(_ symbol: Character) -> [Character] {
        let consonants = "BCDFGHJKLMNPQRSTVWXYZ"
        let digits = "0123456789"
        let letters = "AEIOUaeiou" + consonants + consonants.lowercased()
        let alphabet =
            switch symbol {
            case "C": consonants
            case "c": consonants.lowercased()
            case "v": "aeiou"
            case "a": letters
            case "n": digits
            case "o": "@&%?,=[]_:-+*$#!'^~;()/."
            default: letters + digits + "!@#$%^&*()"
            }
        return Array(alphabet)
    }

    /// The arguments are counter, type, password, user and site.
    private static func derivedPassword(_ call: TemplateCall) throws(FunctionFailure) -> String {
        guard let counter = UInt32(exactly: try call.int(0)) else {
            throw FunctionFailure("the counter must be between 0 and \(UInt32.max).")
        }
        let type = try call.string(1)
        let password = try call.bytes(2)
        let user = try call.bytes(3)
        let site = try call.bytes(4)
        guard let patterns = passwordPatterns[type]?.split(separator: " ") else {
            return "cannot find password template " + type
        }
        func bigEndian(_ number: UInt32) -> [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) } }
        func scoped(_ name: [UInt8]) -> [UInt8] {
            Array("com.lyndir.masterpassword".utf8) + bigEndian(UInt32(truncatingIfNeeded: name.count)) + name
        }
        try call.budget.spend(steps: passwordHashSteps)
        let crypto = try call.crypto()
        let key = try crypto.scrypt(password, salt: scoped(user), n: 32_768, r: 8, p: 2)
        let seed = crypto.hmacSHA256(scoped(site) + bigEndian(counter), key: key)
        let characters = zip(patterns[Int(seed[0]) % patterns.count], seed.dropFirst()).map { symbol, byte in
            let alphabet = passwordAlphabet(symbol)
            return alphabet[Int(byte) % alphabet.count]
        }
        return String(characters)
    }
}

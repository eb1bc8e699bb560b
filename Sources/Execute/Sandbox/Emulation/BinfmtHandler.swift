// An entry of a binfmt_misc table, as the kernel shows it and as it takes it.
// Source: Documentation/admin-guide/binfmt-misc.rst of Linux.
import Glibc
import Linux

/// The bytes by which the kernel recognizes a program.
struct BinfmtPattern: Equatable, Sendable {
    var magic: [UInt8]
    /// As long as `magic`.
    var mask: [UInt8]

    func matches(_ head: [UInt8]) -> Bool {
        head.count >= magic.count && zip(zip(head, magic), mask).allSatisfy { ($0.0 ^ $0.1) & $1 == 0 }
    }
}

struct BinfmtHandler: Equatable, Sendable {
    var name: String
    var pattern: BinfmtPattern
    var interpreter: String
    /// P keeps argv[0], O passes the open program, C honours its setuid bit, F opens the interpreter at registration.
    var flags: String

    /// Without F the kernel looks the interpreter up in the root of each process.
    var isPreloaded: Bool { flags.contains("F") }

    /// The line for the table's `register` file.
    var registration: String {
        func escaped(_ bytes: [UInt8]) -> String {
            bytes.map { ($0 < 16 ? "\\x0" : "\\x") + String($0, radix: 16) }.joined()
        }
        return ":\(name):M::\(escaped(pattern.magic)):\(escaped(pattern.mask)):\(interpreter):\(flags)"
    }

    /// The enabled handlers of a mounted table, in the order in which it lists them.
    static func all(in table: Handle) -> [BinfmtHandler] {
        func text(_ name: FileName) -> String {
            let bytes = try? Kernel.readAll(Kernel.open(name, at: table, flags: O_RDONLY), limit: 8192)
            return String(decoding: bytes ?? [], as: UTF8.self)
        }
        guard text("status") == "enabled\n" else { return [] }
        return ((try? Kernel.names(in: table)) ?? []).compactMap { BinfmtHandler(name: $0.text, entry: text($0)) }
    }
}

extension BinfmtHandler {
    /// Nil for a disabled entry, and for one that matches by extension or not at the start of the file.
    init?(name: String, entry: String) {
        let lines = entry.split(separator: "\n")
        func field(_ key: String) -> Substring? { lines.first { $0.hasPrefix(key + " ") }?.dropFirst(key.count + 1) }
        guard lines.first == "enabled", field("offset") == "0", let interpreter = field("interpreter"),
            let magic = field("magic").flatMap(Self.bytes)
        else { return nil }
        let mask = field("mask").flatMap(Self.bytes) ?? magic.map { _ in 0xff }
        guard mask.count == magic.count else { return nil }
        self.init(
            name: name, pattern: BinfmtPattern(magic: magic, mask: mask), interpreter: String(interpreter),
            flags: String(field("flags:") ?? ""))
    }

    private static func bytes(hex: Substring) -> [UInt8]? {
        let digits = hex.compactMap(\.hexDigitValue)
        guard digits.count == hex.count, !digits.isEmpty, digits.count % 2 == 0 else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }
}

// The process ID, random names and the time.
import Glibc

enum ProcessNumber {
    static var current: Int32 { getpid() }
}

enum Random {
    /// 16 hexadecimal digits.
    static func name() -> String {
        let digits = String(UInt64.random(in: .min ... .max), radix: 16)
        return String(repeating: "0", count: 16 - digits.utf8.count) + digits
    }
}

enum UnixTime {
    static var seconds: Int64 { Int64(time(nil)) }
}

// Provides the process ID, random names and the time.
import Glibc

/// This gives the ID of the current process.
enum ProcessNumber {
    static var current: Int32 { getpid() }
}

/// This generates names for temporary files from 64 random bits.
enum Random {
    /// 16 hexadecimal digits.
    static func name() -> String {
        let digits = String(UInt64.random(in: .min ... .max), radix: 16)
        return String(repeating: "0", count: 16 - digits.utf8.count) + digits
    }
}

/// This reads the wall clock, which may jump, in whole seconds.
enum UnixTime {
    static var seconds: Int64 { Int64(time(nil)) }
}

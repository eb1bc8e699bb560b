// How a process ended.

package enum ExitStatus: Hashable, Sendable {
    case exited(Int32)
    case signaled(Int32)

    /// From the status of waitpid(2).
    init(raw: Int32) { self = raw & 0x7f == 0 ? .exited(raw >> 8 & 0xff) : .signaled(raw & 0x7f) }

    /// As shells give it: the exit code, or 128 and the signal.
    package var code: Int32 {
        switch self {
        case .exited(let code): code
        case .signaled(let signal): 128 + signal
        }
    }

    /// Of a failure; follows the program's name.
    package var text: String {
        switch self {
        case .exited(let code): "failed with code \(code)"
        case .signaled(let signal): "was killed by signal \(signal)"
        }
    }
}

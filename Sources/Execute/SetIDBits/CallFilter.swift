// Seccomp filters that select file calls, in classic BPF (seccomp(2)).

/// The runtime adds its own filter, whose refusals take precedence.
enum CallFilter {
    /// A test of one argument: it must have any of the bits.
    private typealias Condition = (argument: Int, bits: UInt32)

    private static let allow: UInt32 = 0x7FFF_0000
    private static let notify: UInt32 = 0x7FC0_0000
    private static let trace: UInt32 = 0x7FF0_0000
    private static let load: UInt64 = 0x20
    private static let jump: UInt64 = 0x05
    private static let ifEqual: UInt64 = 0x15
    private static let ifAny: UInt64 = 0x45
    private static let answer: UInt64 = 0x06
    /// Offsets in `seccomp_data`. All the architectures are little-endian, so an argument's low half comes first.
    private static let numberOffset: UInt32 = 0
    private static let architectureOffset: UInt32 = 4
    private static let argumentsOffset: UInt32 = 16

    private static let setIDBits: UInt32 = 0o6000
    /// O_CREAT and __O_TMPFILE. Without them the mode is whatever the register held.
    private static let creating: UInt32 = 0o100 | 0o2000_0000
    private static let truncating: UInt32 = 0o1000

    /// Notifies of the rare calls that give a file a setuid or setgid bit.
    static let settingBits = program(notify) {
        switch $0 {
        case .opens(let flags?, let mode): [(flags, creating), (mode, setIDBits)]
        case .opens(nil, let mode), .makesNode(let mode), .setsMode(let mode): [(mode, setIDBits)]
        case .mayTruncate, .writes: nil
        }
    }

    /// Stops for the tracer at each call that may write to a file.
    static let writing = program(trace) {
        switch $0 {
        case .opens(let flags?, _): [(flags, truncating)]
        case .opens(nil, _), .mayTruncate, .writes: []
        case .makesNode, .setsMode: nil
        }
    }

    /// - Parameter conditions: nil for a call that is not selected.
    private static func program(_ action: UInt32, _ conditions: (FileCall.Effect) -> [Condition]?) -> [UInt64] {
        var program = [instruction(load, architectureOffset)]
        for (architecture, calls) in FileCall.tables.sorted(by: { $0.key < $1.key }) {
            var part = [instruction(load, numberOffset)]
            for (number, call) in calls.sorted(by: { $0.key < $1.key }) {
                guard let tests = conditions(call.effect).map({ self.tests($0, action) }) else { continue }
                part += [instruction(ifEqual, number, else: tests.count)] + tests
            }
            part.append(instruction(answer, allow))
            program += [instruction(ifEqual, architecture, then: 1), instruction(jump, UInt32(part.count))] + part
        }
        return program + [instruction(answer, allow)]
    }

    private static func tests(_ conditions: [Condition], _ action: UInt32) -> [UInt64] {
        conditions.flatMap {
            [
                instruction(load, argumentsOffset + 8 * UInt32($0.argument)), instruction(ifAny, $0.bits, then: 1),
                instruction(answer, allow),
            ]
        } + [instruction(answer, action)]
    }

    /// A `sock_filter`; `then` and `else` count the instructions that are skipped.
    private static func instruction(_ code: UInt64, _ value: UInt32, then yes: Int = 0, else no: Int = 0) -> UInt64 {
        code | UInt64(yes) << 16 | UInt64(no) << 24 | UInt64(value) << 32
    }
}

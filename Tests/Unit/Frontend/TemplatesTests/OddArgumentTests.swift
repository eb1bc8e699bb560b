// Every function with arguments that nobody would give it: a value or an error comes back, never a trap.
import Testing

@testable import Templates

@Suite struct `Odd arguments` {
    static let callsPerCount = 60

    /// Made anew for each call: functions may change maps.
    static var values: [TemplateValue] {
        [
            .none, .bool(true), .int(.min), .int(-1), .int(0), .int(5), .int(.max), .float(.infinity), .float(.nan),
            .float(-1e308), .string(""), .string("é _-A1b.5%:/#?[ @"), .string("\u{FFFD}\u{301} x"),
            .string("-9223372036854775808ns"), .string("Jan _2 2006 .999 MST"), .list(of: [String]()),
            .list(of: ["b", "", "a"]), .map(of: ["host": .string("é")]), .object(TemplateTime(seconds: .min)),
        ]
    }

    @Test func `are answered by every function`() {
        var random = SeededGenerator(state: 1)
        for (name, function) in BuiltinFunctions.all.sorted(by: { $0.key < $1.key }) {
            let least = function.arguments.lowerBound
            for count in least...min(function.arguments.upperBound, max(least, 3)) {
                for _ in 0..<Self.callsPerCount {
                    let arguments = (0..<count).compactMap { _ in Self.values.randomElement(using: &random) }
                    Self.call(name, function, arguments)
                }
            }
        }
    }

    @Test func `are answered by every member`() throws {
        let objects: [any TemplateObject] = [
            TemplateTime(seconds: .min), TemplateTime(seconds: .max), try #require(SemanticVersion("v1.2.3-a+b")),
            try #require(SemanticVersion("\(Int.max).\(Int.max).\(Int.max)")),
        ]
        for object in objects {
            for member in object.members {
                for value in Self.values + objects.map(TemplateValue.object) {
                    for count in 0...3 { Self.call(member, of: object, Array(repeating: value, count: count)) }
                }
            }
        }
    }

    private static func call(_ member: String, of object: any TemplateObject, _ arguments: [TemplateValue]) {
        do throws(FunctionFailure) {
            #expect(try object.call(member, arguments) != nil, "\(member)")
        } catch {
            #expect(!error.problem.isEmpty, "\(member)")
        }
    }

    private static func call(_ name: String, _ function: TemplateFunction, _ arguments: [TemplateValue]) {
        let budget = TemplateBudget(`Damaged templates`.limits)
        let call = TemplateCall(name: name, arguments: arguments, budget: budget, debug: nil)
        do throws(FunctionFailure) {
            _ = try GoFormatter.print(try function.body(call), budget)
        } catch {
            #expect(!error.problem.isEmpty || name == "fail" || name == "required", "\(name)")
        }
    }
}

// Joins the histories of several processes of one host, and looks for an order of their calls that explains them.
import ArgumentParser
import Foundation
import LedgerTesting

struct Check: ParsableCommand {
    @Argument(help: "What `propose` printed.")
    var histories: [String]

    func run() throws {
        var calls: [LedgerCall] = []
        for path in histories {
            let text = try String(contentsOfFile: path, encoding: .utf8)
            for line in text.split(separator: "\n") {
                calls.append(try JSONDecoder().decode(LedgerCall.self, from: Data(line.utf8)))
            }
        }
        let troubles = LedgerHistory.troubles(calls)
        for trouble in troubles { print(trouble) }
        let won = calls.count { if case .propose(_, on: _, .won) = $0.what { true } else { false } }
        let unknown = calls.count { $0.end == nil }
        print(
            "\(calls.count) calls about \(Set(calls.map(\.digest)).count) stages, \(won) publications, \(unknown) calls "
                + "without an answer: \(troubles.isEmpty ? "one order explains them" : "no order explains them")")
        if !troubles.isEmpty { throw ExitCode.failure }
    }
}

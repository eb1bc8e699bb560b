// Help as it is read in a terminal of 80 columns, and copied from there.
import ArgumentParser
import Testing

@testable import weft

@Suite struct `Help` {
    private static let widthMax = 79

    private static var commands: [any ParsableCommand.Type] {
        var (found, rest): ([any ParsableCommand.Type], [any ParsableCommand.Type]) = ([], [Weft.self])
        while let next = rest.popLast() {
            found.append(next)
            rest += next.configuration.subcommands
        }
        return found
    }

    /// A line that is broken there is another command when it is copied.
    @Test func `has examples that fit into a line`() {
        #expect(Self.commands.count > 30)
        for command in Self.commands {
            for line in command.configuration.discussion.split(separator: "\n") where line.hasPrefix(" ") {
                #expect(line.count <= Self.widthMax, "\(command): \(line)")
            }
        }
    }
}

// Publishes to a mesh's ledger for tests, writes down what it was told, and checks what all such processes were told.
import ArgumentParser

@main
struct Main: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "LedgerProposers",
        abstract: "Publishes made-up stages to a mesh's ledger, several at once, and checks what they were told.",
        subcommands: [Propose.self, Check.self])
}

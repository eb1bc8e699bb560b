// `weft mesh ledger save` and `restore`: the ledger as a file, and back from it.
import ArgumentParser
import CommandSupport
import LedgerRPC
import Ledgers
import MeshAdmin
import MeshProtocol
import Reports
import SystemPackage

struct MeshLedgerSaveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "save", abstract: "Back up the ledger to a file.",
        discussion: """
            The backup contains all records and the secret that proves a restored ledger is this one's successor, so \
            protect it like a private key. An existing file is replaced only once the backup is complete. Builds keep \
            running during the backup. Allowed for administrators and for clients whose classes may publish to all \
            repos.
            """)

    @Argument(help: ArgumentHelp("Backup file to write.", valueName: "file"), completion: .file())
    var file: String

    @OptionGroup var flags: MeshFlags

    private struct Row: Encodable {
        let file: String
        let repos: Int
        let publications: Int
        let bytes: Int64
    }

    func run() async throws {
        let file = self.file
        let row = try await flags.askVoters { voters in
            var writer = try LedgerCopyWriter.begin(FilePath(file))
            try writer.write(LedgerQuery(.succeed(keys: try await voters.keys())))
            let repos = try await voters.repos()
            var count = 0
            for repo in repos {
                var place: LedgerPlace?
                while true {
                    let records: LedgerRecords
                    do { records = try await voters.page(of: repo, after: place) } catch is ListingTooOld {
                        // From the repo's beginning: what is written twice is restored as it was last.
                        place = nil
                        continue
                    }
                    for part in LedgerVoters.parts(of: records.records, repo) { try writer.write(part) }
                    count += records.records.count
                    guard let next = records.next else { break }
                    place = next
                }
            }
            try writer.finish()
            return Row(file: file, repos: repos.count, publications: count, bytes: writer.byteCount)
        }
        if flags.json { return try flags.show(row) }
        Output.line(
            "saved \(row.publications) publications of \(row.repos) repos to \(row.file) (\(ReadableNumber.bytes(row.bytes)))"
        )
    }
}

struct MeshLedgerRestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restore the ledger from a backup after all voters lost their data.",
        discussion: """
            As an administrator of the nodes, from any host:
              1. Start the former voters, with their current disks.
              2. weft mesh ledger restore FILE
            The voters form a new etcd cluster and load the records from FILE. Builds can then publish again; stages \
            published after the backup are recovered from their tags in the repos. Repos and hosts accept the \
            restored ledger as the old one's successor.

            If a voter still has its data, nothing is lost: use `weft mesh voter replace` for the others. If the \
            voters that have data can never form a quorum again, --discard resets them as well.
            """)

    @Argument(help: ArgumentHelp("Backup written by `weft mesh ledger save`.", valueName: "file"), completion: .file())
    var file: String

    @Flag(help: "Also reset voters that still have data.")
    var discard = false

    @OptionGroup var voters: VoterFlags

    func run() async throws {
        let file = file
        let discard = discard
        let limit = Duration.seconds(voters.timeout)
        // Looked at before anything is changed.
        _ = try LedgerCopyReader(FilePath(file))
        let (epoch, count, notes) = try await voters.flags.ask { client, desk in
            let changes = try await VoterChanges(client, desk, limit: limit)
            try await changes.beginAnew(discards: discard)
            do {
                let (epoch, count) = try await Self.restore(try LedgerCopyReader(FilePath(file)), changes)
                return (epoch, count, (try? await changes.reportAfterRestore()) ?? [])
            } catch LedgerError.unavailable(let reason) where !discard {
                throw UsageError(
                    "\(LedgerError.unavailable(reason))\nStart all voters. If one is gone or revoked, pass --discard")
            }
        }
        defer { notes.forEach(Failure.note) }
        if voters.flags.json { return try voters.flags.show(["epoch": epoch]) }
        Output.line("ledger restored with \(count) publications: its epoch is \(epoch)")
    }

    private static func restore(_ copy: LedgerCopyReader, _ changes: VoterChanges) async throws -> (String, Int) {
        guard case .succeed(let before)? = try copy.next()?.question else { throw copy.damaged("it has no epoch") }
        var count = 0
        while let query = try copy.next() {
            guard case .restore(let records) = query.question else {
                throw copy.damaged("a chunk does not contain records")
            }
            try await changes.patiently { try await $0.restore(query) }
            count += records.count
        }
        let key = EpochKey.draw()
        let epoch = try await changes.patiently { try await $0.succeed([key] + before) }
        guard epoch == EpochKey.epoch(of: key) else {
            throw UsageError("the ledger was initialized by another client during the restore: its epoch is \(epoch)")
        }
        return (epoch, count)
    }
}

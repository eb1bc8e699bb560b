// A program that gives the token for a cluster, as kubectl runs it (`exec` of a kubeconfig's user).
import FoundationEssentials
import Subprocess
import SystemPackage

struct CredentialCommand: Hashable, Sendable {
    /// With a slash: a path.
    let command: String
    let arguments: [String]
    let environment: [String: String]
    /// Of the JSON that both sides speak.
    let version: String

    private static let answerBytesMax = 256 << 10
    private static let answerTime = Duration.seconds(60)

    func token() async throws -> String {
        try await withThrowingTaskGroup(of: String?.self) { group in
            group.addTask { try await asked() }
            group.addTask {
                try await ContinuousClock().sleep(for: Self.answerTime)
                return nil
            }
            defer { group.cancelAll() }
            guard let token = try await group.next() ?? nil else {
                throw failure("it timed out after \(Self.answerTime)")
            }
            return token
        }
    }

    private func asked() async throws -> String {
        var variables: [Subprocess.Environment.Key: String?] = [
            "KUBERNETES_EXEC_INFO":
                #"{"apiVersion":"\#(version)","kind":"ExecCredential","spec":{"interactive":false}}"#
        ]
        for (name, value) in environment { variables[Subprocess.Environment.Key(stringLiteral: name)] = value }
        let output: String
        do {
            let result = try await run(
                command.contains("/") ? .path(FilePath(command)) : .name(command), arguments: Arguments(arguments),
                environment: .inherit.updating(variables), output: .string(limit: Self.answerBytesMax),
                error: .discarded)
            guard result.terminationStatus.isSuccess else {
                throw failure("it failed with \(result.terminationStatus)")
            }
            output = result.standardOutput
        } catch let error as SubprocessError { throw failure("it can't be run (\(error.code))") }
        guard let token = try? JSONDecoder().decode(WrittenCredential.self, from: Data(output.utf8)).status?.token
        else {
            throw failure("it returned no token")
        }
        return token
    }

    private func failure(_ reason: String) -> LockError {
        LockError("the kubeconfig's credential command \(command): \(reason). Run it manually to see why")
    }
}

private struct WrittenCredential: Decodable {
    struct Status: Decodable { let token: String? }
    let status: Status?
}

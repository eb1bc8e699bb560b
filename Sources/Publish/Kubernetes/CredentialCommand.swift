// A program that gives the token for a cluster, as kubectl runs it (`exec` of a kubeconfig's user).
import FoundationEssentials
import Linux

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
        let request = #"{"apiVersion":"\#(version)","kind":"ExecCredential","spec":{"interactive":false}}"#
        let variables = environment.merging(["KUBERNETES_EXEC_INFO": request]) { configured, _ in configured }
        let answer: (status: ExitStatus, bytes: [UInt8])
        do {
            answer = try await Command(user: command, arguments, variables: variables)
                .output(bytesMax: Self.answerBytesMax, timeout: Self.answerTime)
        } catch let error as CommandError { throw failure(error.description) }
        guard answer.status == .exited(0) else { throw failure("it \(answer.status.text)") }
        guard let token = try? JSONDecoder().decode(WrittenCredential.self, from: Data(answer.bytes)).status?.token
        else {
            throw failure("it returned no token")
        }
        return token
    }

    private func failure(_ reason: String) -> KubernetesError {
        KubernetesError("the kubeconfig's credential command \(command): \(reason). Run it manually to see why")
    }
}

private struct WrittenCredential: Decodable {
    struct Status: Decodable { let token: String? }
    let status: Status?
}

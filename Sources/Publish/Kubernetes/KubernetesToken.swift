// The token that a cluster is asked with: written down, in a file that changes, or given by a program.
import Synchronization

/// Never printed.
package final class KubernetesToken: Sendable, CustomStringConvertible, CustomReflectable {
    enum Source: Sendable {
        case nothing
        case text(String)
        /// Kubernetes writes a new one into it before the last one ends.
        case file(String)
        case command(CredentialCommand)
    }

    private let source: Source
    private let read: @Sendable (String) throws -> [UInt8]
    private let last = Mutex<(token: String, since: ContinuousClock.Instant)?>(nil)

    /// A program's token is used for so long: they last ten minutes at least, and programs take a second.
    private static let useTime = Duration.seconds(120)

    init(_ source: Source, read: @escaping @Sendable (String) throws -> [UInt8]) {
        self.source = source
        self.read = read
    }

    package func text() async throws -> String? {
        switch source {
        case .nothing: return nil
        case .text(let token): return token
        case .file(let path):
            let text = String(decoding: try read(path), as: UTF8.self)
            return text.split(whereSeparator: \.isWhitespace).first.map(String.init)
        case .command(let command):
            if let last = last.withLock({ $0 }), last.since.duration(to: .now) < Self.useTime { return last.token }
            let token = try await command.token()
            last.withLock { $0 = (token, .now) }
            return token
        }
    }

    /// The cluster does not take it any more.
    package func forget() { last.withLock { $0 = nil } }

    package var description: String { "a token" }
    package var customMirror: Mirror { Mirror(self, children: []) }
}

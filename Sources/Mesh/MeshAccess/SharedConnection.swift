// Lets the builds of a server share one connection to the mesh for each class.
package import Logging
import NodeState
package import Settings
import Synchronization
import Tasks

/// Nodes protect what a client has used for as long as it is connected. So a connection closes with its last build, and one
/// that is never idle is replaced for new builds after a while.
package final class SharedConnection: Sendable {
    private final class Warnings: Sendable {
        let texts = Mutex<[String]>([])
    }

    private final class Opened: Sendable {
        let connection: MeshConnection
        let warnings = Warnings()
        let openedAt = ContinuousClock.now
        let isReady = SharedAnswer<Void>()
        let isUnused = SharedAnswer<Void>()
        let task: Task<Void, Never>

        init(_ settings: ClientSettings, _ logger: Logger) throws {
            let client = try MeshClient(settings, logger) { [warnings] text in
                warnings.texts.withLock { $0.append(text) }
            }
            connection = MeshConnection(client)
            // Detached, so that it inherits nothing from the build that happens to be first.
            task = Task.detached { [connection, isReady, isUnused] in
                try? await connection.run { _ in
                    isReady.give(())
                    try await isUnused.value()
                }
            }
        }

        /// After a failure the next build starts afresh, as the certificate may have been replaced.
        func accepts(_ settings: ClientSettings) -> Bool {
            guard openedAt.duration(to: .now) < SharedConnection.lifetime,
                (try? connection.client.isCurrent(for: settings)) == true
            else { return false }
            return isReady.current == nil || !connection.nodes.holders.isEmpty
        }
    }

    private struct State {
        /// The key is the class, since classes can use different nodes and slots.
        var current: [String: Opened] = [:]
        var users: [ObjectIdentifier: Int] = [:]
    }

    private static let lifetime = Duration.seconds(300)

    private let state = Mutex(State())

    package init() {}

    package func run<Value: Sendable>(
        _ settings: ClientSettings, _ logger: Logger, warn: MeshClient.Warning,
        _ body: (MeshConnection) async throws -> Value
    ) async throws -> Value {
        let opened = try join(settings, logger)
        let result: Result<Value, any Error>
        do {
            try await opened.isReady.value()
            for text in opened.warnings.texts.withLock({ $0 }) { warn(text) }
            result = .success(try await body(opened.connection))
        } catch { result = .failure(error) }
        await leave(opened)
        return try result.get()
    }

    private func join(_ settings: ClientSettings, _ logger: Logger) throws -> Opened {
        try state.withLock { state in
            let opened =
                try state.current[settings.buildClass].flatMap { $0.accepts(settings) ? $0 : nil }
                ?? Opened(settings, logger)
            state.current[settings.buildClass] = opened
            state.users[ObjectIdentifier(opened), default: 0] += 1
            return opened
        }
    }

    /// The last build waits until the nodes have heard which steps to stop.
    private func leave(_ opened: Opened) async {
        let isLast = state.withLock { state in
            let count = state.users[ObjectIdentifier(opened), default: 1] - 1
            state.users[ObjectIdentifier(opened)] = count > 0 ? count : nil
            if count == 0 { state.current = state.current.filter { $0.value !== opened } }
            return count == 0
        }
        guard isLast else { return }
        opened.isUnused.give(())
        await opened.task.value
    }
}

// Asks a remote caller for what an image's steps read, and keeps it for those steps.
import Fetching
import FileTrees
import Stages
import Synchronization
import Tasks

package final class RequestedInputs: Sendable {
    /// Those of the wanted ids that the caller has.
    package struct Granted: Sendable {
        package let secrets: [String]
        package let sshAgents: [String]
    }

    private struct Place: Hashable {
        let image: Int
        let name: String
    }

    private static let requestsAtOnce = 8

    package let caller: any RemoteInputs
    private let onSecret: @Sendable ([UInt8]) -> Void
    /// By image, since the platforms of one may read different files.
    private let directories = Mutex<[Place: DirectoryContext]>([:])
    private let secrets = Mutex<[String: [UInt8]]>([:])

    /// - Parameter onSecret: gets each value before any step does.
    package init(_ caller: any RemoteInputs, onSecret: @escaping @Sendable ([UInt8]) -> Void) {
        self.caller = caller
        self.onSecret = onSecret
    }

    func directory(_ name: String, of image: Int) -> DirectoryContext? {
        directories.withLock { $0[Place(image: image, name: name)] }
    }

    func secret(_ id: String) -> [UInt8]? { secrets.withLock { $0[id] } }

    /// - Parameters:
    ///   - works: lowered as if every secret and agent were there, with the ids that the Dockerfile has for agents.
    ///   - tokens: ids of further secrets.
    ///   - known: directories that are on this host.
    func request(
        for works: [StageWork], tokens: [String], of image: Int, known: Set<String>, hasher: TreeHasher
    ) async throws -> Granted {
        var sources: [String: Set<String>] = [:]
        for case .directory(let name, let patterns) in works.flatMap(\.contextKeys) where !known.contains(name) {
            sources[name, default: []].formUnion(patterns)
        }
        async let listed: [Void] = mapBounded(Array(sources), atOnce: Self.requestsAtOnce) { name, patterns in
            let spec = try await self.caller.directory(name, sources: patterns.sorted())
            let context = DirectoryContext(spec, hasher: hasher)
            self.directories.withLock { $0[Place(image: image, name: name)] = context }
        }
        var given = [String]()
        var agents = [String]()
        for id in Set(works.flatMap(\.secretIDs) + tokens).sorted() {
            guard let value = try await caller.secret(id) else { continue }
            onSecret(value)
            secrets.withLock { $0[id] = value }
            given.append(id)
        }
        for id in Set(works.flatMap(\.sshAgents)).sorted() where try await caller.hasSSHAgent(id) { agents.append(id) }
        _ = try await listed
        return Granted(secrets: given, sshAgents: agents)
    }
}

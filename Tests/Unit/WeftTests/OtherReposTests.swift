// The names of repos beside --repo: what can't be one is refused, what would be asked twice is not.
import ArgumentParser
import Fetching
import Images
import Registry
import Reports
import Synchronization
import TestSupport
import Testing

@testable import BuildDriver
@testable import CommandOptions
@testable import CommandSupport
@testable import weft

@Suite(.tags(.io)) struct `Repos beside the repo` {
    private final class Said: Sendable {
        let warnings = Mutex<[String]>([])
    }

    private func read(_ arguments: [String]) async throws -> (caches: [String], warnings: [String]) {
        let said = Said()
        let configuration = RegistryConfiguration.ofCommand(
            dockerConfig: "/nowhere", allowsPlainHTTP: false, skipsTLSVerification: false
        ) { _ in }
        let others = try OtherRepos(try RepoFlags.parse(arguments).options, configuration) { event in
            if case .warning(let text) = event { said.warnings.withLock { $0.append(text) } }
        }
        try await others.caches?.client.shutdown()
        return ((others.caches?.answering ?? []).map(\.description), said.warnings.withLock { $0 })
    }

    @Test func `are asked in their order, each once`() async throws {
        let (caches, warnings) = try await read([
            "--repo=r.x/a", "--cache-repo=n.x:5080/b", "--cache-repo=m.x/c", "--cache-repo=n.x:5080/b",
        ])
        #expect(caches == ["n.x:5080/b", "m.x/c"])
        #expect(warnings.isEmpty)
    }

    @Test func `are none when they are the repo itself`() async throws {
        let (caches, warnings) = try await read(["--repo=r.x/a", "--cache-repo=r.x/a"])
        #expect(caches.isEmpty)
        #expect(warnings == ["--cache-repo=r.x/a is the same as --repo and has no effect"])
    }

    @Test func `may name the local repo as a secondary one`() async throws {
        #expect(try await read(["--repo=r.x/a", "--secondary-repo=:local"]).warnings.isEmpty)
        let warnings = try await read(["--secondary-repo=:local"]).warnings
        #expect(warnings == ["--secondary-repo=:local is the same as --repo and has no effect"])
    }

    @Test(arguments: ["--cache-repo=r.x/A", "--cache-repo=:local", "--secondary-repo=:other"])
    func `have names that registries know`(flag: String) async {
        await #expect(throws: UsageError.self) { try await read([flag]) }
    }
}

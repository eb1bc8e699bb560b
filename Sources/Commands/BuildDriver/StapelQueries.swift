// Connects import checksums and checks of git patches to the store, the repo, this host's executor and the mesh.
import BlobExchange
import BlobStore
import BuildInputs
import CommandOptions
import Digests
import Executor
import Fetching
import FileTrees
import Images
import MeshAccess
import NodeState
import ProjectLoading
import Projects
import Publishing
import RemoteExecution
import Settings
import Solver
import Stages
import SystemPackage

struct StapelQueries {
    let project: Project
    let environment: BuildEnvironment
    let mode: BuildRequest.Mode
    /// As in `BuildOptions`.
    let isPromotion: Bool
    let caches: BuildCaches

    init(of session: BuildSession, _ mode: BuildRequest.Mode, _ caches: BuildCaches) {
        project = session.opened.project
        environment = session.environment
        self.mode = mode
        isPromotion = session.flags.isPromotion
        self.caches = caches
    }

    /// - Parameter remote: asks the nodes of a mesh.
    func importChecksums(
        in repo: (any RejectingRepo)?, remote: @escaping ImportHashing.Remote = { _, _ in nil }
    ) throws -> any ImportChecksums {
        let records = StoredTexts(path: Store.hashesDirectory(in: environment.store.root).appending("imports"))
        let hashing = ImportHashing(
            bases: try environment.repos.bases(of: project, isDryRun: false, check: environment.baseCheck),
            secondaries: mode.isPlan || isPromotion
                ? environment.repos.others.secondaries(of: project.name, environment.repos) : [],
            fetcher: caches.fetcher,
            records: records, local: { [runner = caches.runner] in try await runner.checksums(of: $1, in: $0) },
            remote: remote,
            report: environment.report
        )
        // The record of an import from a tag that can move decides which files later builds import.
        return RepoImportChecksums(
            repo: environment.repos.partition + environment.repos.name(of: project), tags: repo?.importTags,
            writesTags: mode == .build || isPromotion,
            records: records
        ) { try await hashing.checksum(of: $0) }
    }

    /// A dry run fetches no layer, and assumes no conflict where none is at hand.
    func patchChecker(
        remote: @escaping @Sendable (BaseImage, PatchCheck) async throws -> Int?? = { _, _ in .none }
    ) -> PatchChecker {
        { [report = environment.report, store = environment.store, mode, caches] check, image in
            if let answer = try await remote(image, check) { return answer }
            guard mode == .build || image.config.diffIDs.allSatisfy({ store.layers.contains($0) }) else { return nil }
            let probe = { try await caches.runner.firstConflict(of: check, in: $0) }
            return try await caches.fetcher.withLayers(of: image, report: report, probe)
        }
    }
}

extension MeshBuild {
    /// Nodes are asked even for layers that this host has. A thin client cannot mount them, so it gives them to a node.
    func askingNodes<Question, Answer>(
        _ fetcher: LayerFetcher, _ inputs: InputTable, mayProvide: Bool = true,
        _ ask:
            @escaping @Sendable (RemoteImageQueries, Question, [BlobDigest], RemoteImageQueries.Provider?) async throws
            -> Answer?
    ) -> @Sendable (BaseImage, Question) async throws -> Answer? {
        let nodes = RemoteImageQueries(
            links: client.links, build: name, partition: tenant.partition.name,
            candidates: { await layers.holders(of: $0) }, report: environment.report)
        let build = remoteBuild(fetcher, inputs)
        let report = environment.report
        let isThin = environment.obstacle != nil
        return { image, question in
            let diffIDs = image.config.diffIDs
            if let answer = try await ask(nodes, question, diffIDs, nil) { return answer }
            guard isThin, mayProvide, !diffIDs.isEmpty else { return nil }
            // First, so that a broken image does not count as the fault of each node.
            _ = try await fetcher.layers(of: StageContent(root: .base(image)), report: report)
            try await waitForWorker()
            return try await ask(nodes, question, diffIDs) {
                try await RemoteWorker(build, at: $0.address).provide(image, report)
            }
        }
    }
}

// Explains the cache misses of one build by the mesh's fingerprints, and adds the build's own.

import BuildInputs
import CommandSupport
import Digests
import Linux
import MeshAccess
import MeshProtocol
import ProjectLoading
import Projects
import RPC
import RebuildCauses
import Reports
import Solver
import Stages
import StapelStages
import Synchronization
import Tasks

/// An image without a miss costs nothing. The fingerprints of the others are fetched while their first step runs, and
/// sent while the build's record ends. Nothing here can fail the build.
final class MissExplainer: Sendable {
    private typealias Lookup = Task<(identity: ImageLineage, earlier: [StoredFingerprint])?, Never>

    private struct Explained {
        var causes: [(stage: StageIndex, text: String)] = []
        var additions: [(image: BlobDigest, fingerprint: StoredFingerprint)] = []
    }

    /// Each holds the list of its files.
    private static let imagesAtOnce = 4

    private let mesh: MeshFingerprints
    private let build: String
    private let session: BuildSession
    private let reading: BuildSession.Reading
    private let lookups = Mutex<[Int: Lookup]>([:])
    private let begun = Mutex<Set<StageIndex>>([])
    private let upload = Mutex<Task<Void, Never>?>(nil)

    private var environment: BuildEnvironment { session.environment }

    /// Nil where the client's config turns records off.
    init?(_ connection: MeshConnection, _ build: MeshBuild, _ session: BuildSession, _ reading: BuildSession.Reading) {
        guard let mesh = MeshFingerprints(connection, for: build.tenant) else { return nil }
        self.mesh = mesh
        self.build = build.name
        self.session = session
        self.reading = reading
    }

    func willBuild(_ stage: StageIndex) {
        begun.withLock { _ = $0.insert(stage) }
        if reading.images.indices.contains(stage.image) { _ = lookup(stage.image) }
    }

    /// Adds the causes to the outcome. A real build reports them, too.
    func explaining(_ outcome: BuildOutcome, isPlan: Bool) async -> BuildOutcome {
        guard !environment.signals.isStopped else { return outcome }
        let missed = outcome.images.map { (solved: $0, misses: misses(of: $0, isPlan: isPlan)) }.filter {
            !$0.misses.isEmpty
        }
        for image in missed { _ = lookup(image.solved.number) }
        let images = try? await mapBounded(missed, atOnce: Self.imagesAtOnce) { [self] image -> Explained in
            do {
                return try await explain(image.solved, image.misses, isKept: !isPlan && image.solved.resultName != nil)
            } catch {
                environment.report(.detail("cannot compare the inputs with those of the last build: \(error)"))
                return Explained()
            }
        }
        var outcome = outcome
        for (stage, text) in images?.flatMap(\.causes) ?? [] {
            outcome.causes[stage] = text
            if !isPlan {
                environment.report(.missExplained(outcome.images[stage.image].stages[stage.number].title, cause: text))
            }
        }
        if let additions = images?.flatMap(\.additions), !additions.isEmpty {
            upload.withLock { $0 = Task { [mesh] in await mesh.add(additions) } }
        }
        return outcome
    }

    /// Must be called before the connection ends.
    func finish() async {
        for lookup in lookups.withLock({ Array($0.values) }) { lookup.cancel() }
        await upload.withLock { $0 }?.value
    }

    /// A build that failed has not reached all stages that it would have built.
    private func misses(of solved: SolvedImage, isPlan: Bool) -> Set<Int> {
        let begun = begun.withLock { $0 }
        return Set(
            solved.stages.indices.filter { number in
                guard solved.isMiss(number), reading.images[solved.number].isCompared(solved.stages[number]) else {
                    return false
                }
                return isPlan || solved.hasResult(number)
                    || begun.contains(StageIndex(image: solved.number, number: number))
            })
    }

    private func lookup(_ image: Int) -> Lookup {
        lookups.withLock { lookups in
            if let known = lookups[image] { return known }
            let lookup = Lookup {
                [mesh, opened = session.opened, threads = environment.threads, request = reading.images[image]] in
                guard let identity = try? await threads.run({ opened.identity(of: request.image) }) else { return nil }
                return (identity, await mesh.read(identity.keys(for: request.target.platform, client: mesh.client)[0]))
            }
            lookups[image] = lookup
            return lookup
        }
    }

    private func explain(_ solved: SolvedImage, _ misses: Set<Int>, isKept: Bool) async throws -> Explained {
        guard let (identity, earlier) = await lookup(solved.number).value, isKept || !earlier.isEmpty else {
            return Explained()
        }
        let request = reading.images[solved.number]
        let image = try await environment.threads.run { try ImageSteps(solved, of: request, misses: misses) }
        let files = try await files(image.sources, of: solved.number)
        return try await environment.threads.run { [build, mesh] in
            let causes = BuildComparison.causes(
                of: image.steps, files: files, commit: identity.commit,
                among: earlier.compactMap { try? ImageFingerprint(encoded: $0.bytes) })
            var explained = Explained()
            explained.causes = causes.sorted { $0.key < $1.key }.map {
                (StageIndex(image: solved.number, number: $0), $1)
            }
            let own = ImageFingerprint(
                commit: identity.commit, build: build, time: Clock.milliseconds(), steps: image.steps.map(\.stored),
                files: files)
            if isKept, let stored = own.stored {
                explained.additions = identity.keys(for: request.target.platform, client: mesh.client).map {
                    ($0, stored)
                }
            }
            return explained
        }
    }

    private func files(_ sources: [UInt64: ImageSteps.FileSource], of image: Int) async throws -> [FileHashes] {
        var lists: [FileHashes] = []
        for (id, source) in sources {
            let files: [(path: [UInt8], id: [UInt8])]
            switch source {
            case .context(let key):
                files = try await environment.threads.run {
                    try self.reading.sources.inputs.fileIDs(of: key, image: image)
                }
            case .mapping(let mapping, let patterns):
                files = try await reading.sources.mappings.open(mapping).fileIDs(matching: patterns)
            }
            lists.append(FileHashes(id: id, files: files))
        }
        return lists
    }
}

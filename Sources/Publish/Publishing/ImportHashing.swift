// Computes the checksum of an import from the files of its source image.
package import Digests
package import Fetching
package import FileTrees
import Images
package import Reports
package import Stages
import Tasks

/// The files are hashed on a node that has them, or else on this host. Results are cached by the source's layers and
/// the import's selection.
package struct ImportHashing: Sendable {
    /// The layers are named by their diff ids, lowest first.
    package typealias Local = @Sendable ([BlobDigest], ImportSelection) async throws -> (md5: String, exact: BlobDigest)
    /// Nil: this host is to compute it.
    package typealias Remote = @Sendable (BaseImage, ImportSelection) async throws -> ImportChecksum?

    /// Sources that this host fetches, mounts and reads at once.
    private static let localMax = 4
    /// Imports that are being computed anywhere.
    private static let totalMax = 16

    private enum Slot { case any }

    private let bases: BaseImages
    private let secondaries: [SecondaryRepo]
    private let fetcher: LayerFetcher
    private let records: StoredTexts
    private let local: Local
    private let remote: Remote
    private let report: @Sendable (BuildEvent) -> Void
    private let localSlots = SingleFlight<Slot>(width: Self.localMax)
    private let slots = SingleFlight<Slot>(width: Self.totalMax)

    /// - Parameter secondaries: of a run that copies no stage to its own repo.
    package init(
        bases: BaseImages, secondaries: [SecondaryRepo], fetcher: LayerFetcher, records: StoredTexts,
        local: @escaping Local, remote: @escaping Remote, report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.bases = bases
        self.secondaries = secondaries
        self.fetcher = fetcher
        self.records = records
        self.local = local
        self.remote = remote
        self.report = report
    }

    package func checksum(of source: ImportSource) async throws -> ImportChecksum {
        try await slots.run(.any) {
            let image = try await image(of: source)
            let key = Self.key(image.config.diffIDs, source.selection)
            if let fields = records.text(for: key)?.split(separator: " "), fields.count == 2 {
                return ImportChecksum(werf: String(fields[0]), exact: BlobDigest(hex: fields[1]))
            }
            let checksum = try await hash(source.selection, in: image)
            if let exact = checksum.exact { records.set("\(checksum.werf) \(exact.hex)", for: key) }
            return checksum
        }
    }

    private func hash(_ selection: ImportSelection, in image: BaseImage) async throws -> ImportChecksum {
        if let checksum = try await remote(image, selection) { return checksum }
        return try await localSlots.run(.any) {
            let (md5, exact) = try await fetcher.withLayers(of: image, report: report) {
                try await local($0, selection)
            }
            return ImportChecksum(werf: md5, exact: exact)
        }
    }

    /// A stage whose manifest or config is lost is noted as broken, as `fetcher` notes one that lost a layer.
    private func image(of source: ImportSource) async throws -> BaseImage {
        do {
            return try await bases.image(named: source.image, for: source.platform)
        } catch {
            guard let stage = StageID(tag: source.stageID) else { throw error }
            for repo in secondaries {
                if let image = try? await repo.image(of: stage) { return image }
            }
            fetcher.note(error, in: StageContent(root: .published(stage)))
            throw error
        }
    }

    private static func key(_ layers: [BlobDigest], _ selection: ImportSelection) -> BlobDigest {
        let fields =
            [
                selection.hasRsyncGlobs ? "import files 2" : "import files 1", BlobDigest.chain(layers)?.hex ?? "",
                selection.add, "\(selection.includes.count)",
            ]
            + selection.includes + selection.excludes
        return BlobDigest(of: Array(fields.map { "\($0.utf8.count):\($0)" }.joined().utf8))
    }
}

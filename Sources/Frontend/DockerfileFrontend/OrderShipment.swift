// What an order takes from the project, put together for a node that can't read it.
package import Digests
import Fetching
package import FileTrees
package import Solver
package import Stages

/// The files of an order by SHA-256 of their bytes: a git id of SHA-1 is no name to trust between builders.
package struct OrderShipment: Sendable {
    package fileprivate(set) var contexts: [ShippedContext] = []
    package fileprivate(set) var secrets: [ShippedSecret] = []
    fileprivate var sources: [BlobDigest: ShippedFile] = [:]

    /// Every file once.
    package fileprivate(set) var files: [BlobDigest] = []

    /// Where the bytes of `wanted` come from, as few readings as can be.
    package func readings(of wanted: [BlobDigest]) -> [ShipmentReading] {
        var committed: [(file: TreeFile, digest: BlobDigest, contents: any FileContents)] = []
        var others: [ShipmentReading] = []
        for digest in wanted {
            switch sources[digest]?.source {
            case .committed(let file, let contents): committed.append((file, digest, contents))
            case .onDisk(let file, let folder):
                others.append(ShipmentReading(digests: [digest], source: .onDisk(file, folder)))
            case nil: break
            }
        }
        // A project has one commit.
        guard let contents = committed.first?.contents else { return others }
        let source = ShipmentReading.Source.committed(committed.map(\.file), contents)
        return [ShipmentReading(digests: committed.map(\.digest), source: source)] + others
    }

    fileprivate mutating func add(_ shipped: [ShippedFile], in folders: [ContextFolder], as patterns: [String]) {
        contexts.append(ShippedContext(patterns: patterns, entries: shipped.map(\.entry), folders: folders))
        for file in shipped where sources.updateValue(file, forKey: file.entry.digest) == nil {
            files.append(file.entry.digest)
        }
    }
}

/// Files that are read in one go.
package struct ShipmentReading: Sendable {
    fileprivate enum Source: Sendable {
        case committed([TreeFile], any FileContents)
        case onDisk(AddedFiles.File, AddedFiles)
    }

    /// In the order in which they are read.
    package let digests: [BlobDigest]
    fileprivate let source: Source

    /// Blocks its thread.
    package func read(into sink: inout some FileSink) throws {
        switch source {
        case .committed(let files, let contents): try contents.read(files, into: &sink)
        case .onDisk(let file, let folder): try folder.read([file], into: &sink)
        }
    }
}

/// A file of a context, or of the web.
struct ShippedFile: Sendable {
    enum Source: Sendable {
        case committed(TreeFile, any FileContents)
        case onDisk(AddedFiles.File, AddedFiles)
    }

    let entry: ContextEntry
    let source: Source
}

extension ImageTable {
    /// Everything of the project and of the web that the stage of `order` looks at. Blocks its thread.
    package func shipment(for order: StageOrder) async throws -> OrderShipment {
        var shipment = OrderShipment()
        for patterns in order.work.contextPatterns {
            let (files, folders) = try context(of: order.stage.image).shipped(patterns)
            shipment.add(files, in: folders, as: patterns)
        }
        for remote in order.work.remoteFiles {
            shipment.add(try await shipped(remote, for: order.title), in: [], as: remote.patterns)
        }
        for id in order.work.secretIDs {
            guard let bytes = try secret(id, of: order.stage.image) else { continue }
            shipment.secrets.append(ShippedSecret(id: id, bytes: bytes))
        }
        return shipment
    }

    private func shipped(_ remote: RemoteFile, for title: StageTitle) async throws -> [ShippedFile] {
        let fetched: FetchedFile
        do {
            fetched = try await remotes.file(remote.url, checksum: remote.checksum)
        } catch  where !(error is CancellationError) {
            throw BuildingError("\(title.place): \(error)")
        }
        let folder = AddedFiles(project: fetched.folder, context: "", paths: [""])
        return try folder.files().map { file in
            let entry = ContextEntry(path: file.path, kind: .file, digest: fetched.digest, modified: fetched.modified)
            return ShippedFile(entry: entry, source: .onDisk(file, folder))
        }
    }
}

extension StageWork {
    /// Whether it can't be made without files that the build's own host has.
    package var takesProjectFiles: Bool { !contextPatterns.isEmpty || !remoteFiles.isEmpty }

    /// What is asked of the context, each list once.
    fileprivate var contextPatterns: [[String]] {
        switch self {
        case .copy(let copy): copy.source == .context && !copy.patterns.isEmpty ? [copy.patterns] : []
        case .run(let run):
            Set(
                run.mounts.compactMap { mount -> [String]? in
                    guard case .bind(from: .context, let source, _, _) = mount else { return nil }
                    return [PathText.relative(source)]
                }
            ).sorted { $0[0] < $1[0] }
        case .config, .base, .makeDirectory, .collect: []
        }
    }

    fileprivate var secretIDs: [String] {
        guard case .run(let run) = self else { return [] }
        return Set(
            run.mounts.compactMap { mount in
                if case .secret(let id, _, _, _, _, _, _) = mount { id } else { nil }
            }
        ).sorted()
    }
}

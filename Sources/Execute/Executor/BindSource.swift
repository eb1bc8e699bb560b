// Provides the files of a context or a stage that a RUN step bind-mounts.
import BlobStore
import Fetching
import Linux
import Reports
import Sandbox
import Stages
import SystemPackage

/// `BindSource` is the source of one bind mount. A step writes only to an overlay or a copy, so the source never
/// changes.
struct BindSource {
    private let path: String
    private let target: String
    private let place: StagePlace
    /// The source's files. An overlay shows them with the owners that the step's users see.
    private var root: RootDirectory
    /// The directories behind `root`, top first.
    private var lower: [String] = []
    private var isOverlay = false
    private var context: BoundContext?

    /// Nil for another kind of mount.
    init?(
        _ mount: RunMount, of order: ExecRequest, in place: StagePlace, _ runner: NodeRunner,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        guard case .bind(let source, let path, let target, _) = mount else { return nil }
        self.path = path
        self.target = target
        self.place = place
        if case .stage(let index) = source {
            let stage = try await runner.mount(index, order, place, for: place.users, report: report)
            root = stage.root
            lower = stage.lower
            isOverlay = !stage.lower.isEmpty
        } else if let key = source.key(of: [PathText.relative(path)]) {
            let context = BoundContext(
                snapshot: try runner.inputs.snapshot(of: order.stage, key), place: place,
                mirrors: order.mayReuseFiles ? TreeMirrors(of: runner.store.layers) : nil,
                group: [runner.scope.common ?? runner.scope.partition] + key.encoded)
            self.context = context
            lower = [try context.directory()]
            root = try RootDirectory(path: lower[0])
        } else {
            root = try RootDirectory(path: place.makeFolder("empty").string)
        }
    }

    func add(to sources: inout StepSources, as mount: Int) throws {
        let real = Array(try root.hostPath(of: path).utf8.dropFirst(root.hostPath(of: "/").utf8.count + 1))
        if let context {
            try sources.add(
                context: context.snapshot, in: lower[0], at: real, as: target, mount: mount,
                retime: context.retimed)
        } else if isOverlay {
            try sources.add(stage: lower, at: real, as: target, mount: mount)
        }
    }

    mutating func replaceLayers(with lower: [String]) throws {
        root = try place.mountOverlay(lower, for: place.users)
        self.lower = lower
        isOverlay = true
    }

    /// Opens the source. As in BuildKit, changes to a writable bind mount are seen by this step only and then
    /// discarded.
    func open(writable: Bool) throws -> Handle {
        let opened = try root.openFile(path)
        guard writable else { return opened.handle }
        return try (opened.isDirectory ? overlay() : copy()).handle
    }

    /// An overlay over the source takes what the step writes.
    private func overlay() throws -> RootDirectory.OpenedFile {
        let below = try root.hostPath(of: path)
        let folders = try (place.makeFolder("upper"), place.makeFolder("work"), place.makeFolder("bind"))
        // The step sees the upper directory's mode as that of the mounted directory.
        try HostDirectory.setMode(folders.0, 0o755)
        let writable = Overlay.Writable(upper: folders.0.string, work: folders.1.string)
        try Overlay(lower: [below], writable: writable, users: place.users).mount(at: folders.2.string)
        place.unmountAtEnd(folders.2)
        return try RootDirectory(path: folders.2.string).openFile("/")
    }

    /// A file has no overlay: the step writes to a copy, with the owner that the file has on disk.
    private func copy() throws -> RootDirectory.OpenedFile {
        let plain = place.users != nil && isOverlay ? try place.mountOverlay(lower, for: nil) : root
        var source = CopySource(root: plain, origin: .image, patterns: [path])
        source.hasWildcards = false
        let target = try RootDirectory(path: place.makeFolder("bind").string)
        try FileCopier.copy(CopyRequest(sources: [source], destination: "/file"), into: target) {
            try Task.checkCancellation()
        }
        return try target.openFile("/file")
    }
}

/// `BoundContext` puts the files of a context into a directory. It reuses a mirror in the store where the request
/// allows that.
private struct BoundContext {
    let snapshot: ContextSnapshot
    let place: StagePlace
    /// Nil if the step is to be built from nothing.
    let mirrors: TreeMirrors?
    let group: [String]

    /// Other steps may read the same directory, so nothing may write to it. It stays until the stage ends.
    func directory() throws -> String { try directory(of: snapshot.tree) }

    func retimed(to times: [[UInt8]: FileTime]) throws -> String? {
        mirrors == nil ? nil : try directory(of: snapshot.tree.retimed(to: times))
    }

    private func directory(of tree: WritableTree) throws -> String {
        let scratch = place.unusedPath("context")
        guard let mirror = try mirrors?.open(tree, group: group, ctimes: place.ctimes, scratch: scratch) else {
            try tree.write(into: scratch)
            return scratch.string
        }
        place.hold(mirror.hold)
        return mirror.files.string
    }
}

// Provides the lower directories of one mount, and checks that they stayed intact while a step ran on them.
package import Digests
import Glibc
package import Linux
package import SystemPackage

/// The layers stay in the store, and their mirrors stay unchanged, for as long as this value lives.
package struct MountedLayers: Sendable {
    /// Top first.
    package let paths: [FilePath]
    private let layers: LayerDirectory
    private let diffIDs: [BlobDigest]
    private let stack: LayerStack
    /// A repair puts another directory at the same path, and the mount keeps the damaged one.
    private let inodes: [UInt64?]
    private let hold: PinHold

    /// The layers stay in the store, and their mirrors unchanged, while the value lives.
    ///
    /// - Parameter diffIDs: bottom first.
    package init(_ diffIDs: [BlobDigest], of layers: LayerDirectory, ctimes: MirrorCtimes = .any) throws {
        var stack = try LayerStack(diffIDs, in: layers)
        stack.ctimes = ctimes
        hold = try stack.hold()
        paths = try stack.lowerPaths { try Task.checkCancellation() }
        self.layers = layers
        self.diffIDs = diffIDs
        self.stack = stack
        inodes = Self.inodes(of: paths)
    }

    /// Provides the layer at `path`, which another value has mounted, with new times for some files. Returns nil unless
    /// it is a listed layer.
    package init?(retiming path: FilePath, to times: [[UInt8]: FileTime], of layers: LayerDirectory) throws {
        guard let diffID = TreeMirrors(of: layers).layer(at: path), let listed = ListedLayer(diffID, in: layers) else {
            return nil
        }
        let mirror = try listed.mirror(at: times) { try Task.checkCancellation() }
        self.layers = layers
        diffIDs = [diffID]
        stack = LayerStack(diffID, as: mirror, in: layers)
        hold = try stack.hold()
        paths = [mirror.files]
        inodes = Self.inodes(of: paths)
    }

    /// Returns the layers whose files are in one of `paths`, or nil for another directory.
    package func layers(at path: FilePath) -> [BlobDigest]? { stack.contents[path] }

    private static func inodes(of paths: [FilePath]) -> [UInt64?] {
        paths.map { Disk.status($0).map { UInt64($0.st_ino) } }
    }

    /// Throws `absentLayer` in place of what `body` gives or throws, if a layer was damaged while it ran.
    ///
    /// - Parameter mounts: is evaluated afterwards, since `body` may add some.
    package static func confirming<Value>(
        _ mounts: @autoclosure () -> [MountedLayers], after body: () async throws -> Value
    ) async throws -> Value {
        let value: Value
        do { value = try await body() } catch let failure {
            do {
                for mount in mounts() where !Task.isCancelled { try mount.confirm() }
            } catch {
                if case StoreError.absentLayer = error { throw error }
            }
            throw failure
        }
        for mount in mounts() { try mount.confirm() }
        return value
    }

    /// Throws `absentLayer` if a layer was damaged, in which case what was built on it must not be kept.
    func confirm() throws {
        guard let top = diffIDs.last else { return }
        for mirror in stack.mirrors.values where try !mirror.verifyIfDue() { throw StoreError.absentLayer(top) }
        if layers.checks.due(among: diffIDs).contains(where: { stack.mirrors[$0] == nil }) {
            var stack = stack
            _ = try stack.lowerPaths { try Task.checkCancellation() }
        }
        guard Self.inodes(of: paths) == inodes else { throw StoreError.absentLayer(top) }
    }
}

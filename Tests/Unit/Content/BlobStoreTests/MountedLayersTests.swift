// Damage to a layer while a step runs on it.
import Digests
import Foundation
import Layers
import SystemPackage
import TestSupport
import Testing

@testable import BlobStore

@Suite(Privilege.trait) struct `Mounted layers` {
    @Test(arguments: [false, true])
    func `are not confirmed after a file was lost, whether or not it can be unpacked again`(hasBlob: Bool) async throws
    {
        let scratch = try Scratch()
        let (layers, diffID) = (scratch.store.layers, try scratch.adopt(["dir/a": "1", "dir/b": "2"]).diffID)
        if hasBlob { _ = try layers.compressed(diffID, cores: 1) }
        let mounted = try MountedLayers([diffID], of: layers)
        try mounted.confirm()
        // Past the tick of the clock in which the layer was stored.
        try await Task.sleep(for: .milliseconds(20))
        try FileManager.default.removeItem(atPath: mounted.paths[0].appending("dir/a").string)
        try await waitUntil("a check is due") { !layers.checks.due(among: [diffID]).isEmpty }
        #expect(throws: StoreError.absentLayer(diffID)) { try mounted.confirm() }
        #expect(layers.contains(diffID) == hasBlob)
        if hasBlob { #expect(try scratch.names(layers.path(diffID).appending("dir")) == ["a", "b"]) }
    }
}

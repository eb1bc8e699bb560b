// Which uses of a file a watch tells apart.
import Foundation
import Linux
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io)) struct `A watch on the use of files` {
    @Test func `tells a change from a read, and that from no use`() throws {
        let scratch = try Scratch()
        let names = ["read", "written", "removed", "hidden/file", "dir/unused", "dir/read"]
        for name in names + ["dir/other", "outside/file"] { try scratch.write(name) }
        let paths = try (names + ["absent", "absent/file"]).map { try FileName("./" + $0) }
        let watch = try FileUseWatch(paths, below: .open(path: scratch.path.string))
        for name in ["read", "dir/read", "dir/other"] { _ = try Handle.open(path: scratch[name].string) }
        try Data([1]).write(to: URL(filePath: scratch["written"].string))
        for name in ["removed", "hidden"] { try FileManager.default.removeItem(atPath: scratch[name].string) }
        try scratch.link("hidden", to: "outside")
        let uses = try watch.uses()
        #expect(paths.map { uses[$0] } == [.opened, .changed, .changed, .changed, .unused, .opened, nil, nil])
    }
}

// Which files of a layer count as inputs.
import InputTimes
import Layers
import Linux
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io)) struct `The inputs of a layer` {
    @Test(arguments: [
        ("usr/lib", true), ("root/.rustup", true), ("app/node_modules", true), ("usr/src/app/node_modules", true),
        ("usr/src/app", false), ("root/project", false), ("opt/named/src", false), ("usr/local/app", false),
        ("opt/other", true), ("app", false),
    ])
    func `leave out much installed software`(directory: String, isToolchain: Bool) throws {
        let scratch = try TemporaryDirectory()
        defer { withExtendedLifetime(scratch) {} }
        let root = FilePath(scratch.path)
        _ = try Kernel.ensureDirectoryAndParents(root.appending(directory), mode: 0o755)
        for name in (0...1_000).map({ "\(directory)/\($0)" }) + ["source"] {
            try Kernel.writeFile(FileName(root.appending(name).string), [], mode: 0o644)
        }
        let paths = ["opt/named/build", "usr/local/app/Cargo.toml", "opt/other/bin/tool", "usr/lib/x", "usr", ""]
        let named = LayerInputs.projects(around: paths.map { Array($0.utf8) })
        let inputs = try LayerInputs(reading: Directory(root), sources: named)
        #expect(inputs.isToolchain == isToolchain)
        #expect(inputs.files.count { $0.kind == .file } == (isToolchain ? 1 : 1_002))
        #expect(try LayerInputs(encoded: inputs.encoded) == inputs)
    }
}

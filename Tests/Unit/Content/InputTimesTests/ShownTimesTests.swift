// The times that steps see, after what a mount's record has seen before.
import InputTimes
import Linux
import Testing

@Suite struct `The times of inputs` {
    /// A mount whose newest file is from second 1,000. Files are `PATH=CONTENT`, or `PATH/` for a directory.
    private struct Mount {
        var seen = SeenInputs()
        var newest: FileTime?
        var now = FileTime(seconds: 2_000)
        var wait: Int64 = 0

        /// Gives the paths that are later than the mount.
        ///
        /// - Parameter layers: bottom first, each with the time of its files.
        @discardableResult
        mutating func run(
            _ layers: (String, Int64)..., name: UInt64 = 1, command: UInt64 = 1, recipe: UInt64 = 1,
            platform: UInt64 = 1,
            continuesWrites: Bool = false, company: SeenInputs.Company = .none, rivals: Set<UInt64> = []
        ) throws -> String {
            var tree = InputTree()
            tree.add(layers.reversed().map { LayerInputs(files: Self.files($0, at: $1)) })
            var step = InputStep(name: name, command: command, recipe: recipe ^ tree.toolsHash, platform: platform)
            step.continuesWrites = continuesWrites
            let inputs = seen.compare(tree, of: step, rivals: rivals)
            let shown = ShownTimes(tree, for: newest.map { [ShownTimes.Mount(inputs, newest: $0)] } ?? [], now: now)
            seen.note(tree, shown: shown.times, to: step, beside: company)
            seen = try SeenInputs(encoded: seen.encoded)
            let new = zip(tree.entries, shown.times).filter { !$0.file.isDirectory && $1 > newest ?? $1 }
            newest = FileTime(seconds: max(shown.times.max()?.seconds ?? 0, 999) + 1)
            wait = shown.wait
            return new.map { String(decoding: $0.0.file.path, as: UTF8.self) }.sorted().joined(separator: " ")
        }

        private static func files(_ text: String, at seconds: Int64) -> [InputFile] {
            text.split(separator: " ").map { word in
                let parts = word.split(separator: "=")
                let kind: InputFile.Kind =
                    word.hasSuffix("/")
                    ? .directory : word.hasSuffix("!") ? .whiteout : word.hasSuffix("@") ? .symbolicLink : .file
                let path = kind == .directory || kind == .whiteout ? word.dropLast() : parts[0]
                return InputFile(
                    path: Array(path.utf8), kind: kind, content: UInt64(parts.last?.utf8.first ?? 1),
                    modified: FileTime(seconds: seconds))
            }
        }
    }

    private var mount = Mount()

    @Test(arguments: [1, 500, 1_500] as [Int64]) mutating func `follow contents, whatever a checkout says`(time: Int64)
        throws
    {
        try mount.run(("a=1 b=1", 500))
        #expect(
            try ["a=1 b=2", "a=1 b=1", "a=1 b=1", "a=1 b=1 c=1"].map { try mount.run(($0, time)) } == [
                "b", "b", "", "c",
            ])
    }

    @Test mutating func `are all new without a record, and for another platform or recipe`() throws {
        mount.newest = FileTime(seconds: 1_000)
        #expect(try mount.run(("a=1", 5)) == "a" && mount.run(("a=1", 5)) == "")
        #expect(try mount.run(("a=1", 5), platform: 2) == "a" && mount.run(("a=1", 5)) == "a")
        #expect(try mount.run(("a=1", 5), command: 2, recipe: 2) == "a" && mount.run(("a=1", 5)) == "a")
        #expect(try mount.run(("a=1", 5), name: 2, recipe: 3) == "a" && mount.run(("a=1", 5)) == "a")
    }

    @Test mutating func `stay for a step that builds on the last one, and for another project's files`() throws {
        try mount.run(("a/ a/x=1", 5))
        #expect(try mount.run(("a/ a/x=1", 5), name: 2, command: 2, recipe: 2, continuesWrites: true) == "")
        #expect(try mount.run(("b/ b/x=1", 5), name: 3, command: 3, recipe: 3) == "b/x")
        #expect(try mount.run(("a/ a/x=1", 5)) == "")
    }

    @Test(arguments: [[], [1], [2]] as [Set<UInt64>])
    mutating func `are all new after another command that has the same outputs`(rivals: Set<UInt64>) throws {
        try mount.run(("a=1", 5))
        try mount.run(("a=1", 5), name: 2, command: 2, recipe: 2)
        #expect(try mount.run(("a=1", 5), rivals: rivals) == (rivals.isEmpty ? "" : "a"))
        #expect(try mount.run(("a=1", 5), rivals: rivals) == "")
    }

    @Test mutating func `show a removal in its directory, also by a whiteout`() throws {
        let files = "a/ a/x=1 a/y=1 a/z/ a/z/x=1 b=1"
        try mount.run((files, 5))
        #expect(try mount.run((files, 5), ("a/ a/z!", 5)) == "a/x a/y")
        #expect(try mount.run((files, 5)) == "a/z/x")
    }

    @Test(arguments: [("link=1@", "link=2@"), ("bin/cc=1", "bin/cc=2")])
    mutating func `are all new after a change that no tool would see`(before: String, after: String) throws {
        try mount.run(("a=1 " + before, 5))
        #expect(try mount.run(("a=1 " + after, 5)).hasPrefix("a "))
    }

    @Test mutating func `keep a generated file as new as its source`() throws {
        try mount.run(("a/ a/parser.y=1 a/parser.c=1 b=1", 5))
        #expect(try mount.run(("a/ a/parser.y=2 a/parser.c=1 b=1", 5)) == "a/parser.c a/parser.y")
    }

    @Test mutating func `keep a source later than a new output in a lower layer`() throws {
        try mount.run(("object=1", 10), ("older=1", 5), ("touched=1", 20))
        #expect(try mount.run(("object=2", 1_500), ("older=1", 5), ("touched=1", 1_600)) == "object touched")
    }

    @Test mutating func `are new again after steps with different contents ran at once`() throws {
        try mount.run(("a=1 b=1", 5))
        try mount.run(("a=1 b=2", 5), company: .otherSources)
        #expect(try mount.run(("a=1 b=2", 5)) == "b")
    }

    @Test mutating func `make a step wait for the next second only if it has outputs to replace`() throws {
        try mount.run(("a=1", 5))
        mount.now = FileTime(seconds: 1_000, nanoseconds: 750_000_000)
        #expect(try mount.run(("a=1 b=1", 5)) == "b" && mount.wait == 0)
        mount.now.seconds = 1_001
        #expect(try mount.run(("a=2 b=1", 5)) == "a" && mount.wait == 250_000_000)
    }
}

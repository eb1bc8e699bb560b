// The times that steps see, after what a mount's record has seen before.
import InputTimes
import Linux
import Testing

@Suite struct `The times of inputs` {
    private var mount = RecordedMount()

    private func old(_ text: String) -> RecordedMount.Layer { .init(text: text, seconds: 5) }
    private func fresh(_ text: String) -> RecordedMount.Layer { .init(text: text, seconds: mount.now.seconds) }
    private func built(_ text: String) -> RecordedMount.Layer { .init(text: text, seconds: 5, isContext: false) }

    @Test mutating func `are their own after a fresh checkout, whatever has changed`() throws {
        try mount.run(fresh("a=1 b=1"))
        #expect(try mount.run(fresh("a=1 b=2")) == "" && mount.run(fresh("a=1 c=1")) == "")
        #expect(try mount.run(fresh("a=1 c=1"), as: mount.step(variables: ["A=1"], platform: 2)) == "")
        #expect(mount.cause == nil)
    }

    @Test(arguments: ["a=1 b=2", "a=1 b=1 c=1", "a=1"])
    mutating func `are new for a whole context whose change they would hide, until the step succeeds`(files: String)
        throws
    {
        let all = files.split(separator: " ").map { $0.prefix(1) }.joined(separator: " ")
        try mount.run(old("vendor=1"), old("a=1 b=1"))
        #expect(try mount.run(old("vendor=1"), old(files), outcome: .failure) == all)
        #expect(try mount.run(old("vendor=1"), old(files), outcome: .failure) == all)
        #expect(try mount.run(old("vendor=1"), old(files)) == all && mount.shown["a"]?.seconds == 1_006)
        #expect(try mount.run(old("vendor=1"), old(files)) == "")
    }

    @Test mutating func `are later than what a failed step has left`() throws {
        try mount.run(old("a=1"), outcome: .failure)
        #expect(try mount.run(old("a=2")) == "a" && mount.shown["a"]?.seconds == 1_006)
    }

    @Test mutating func `are new for all contexts with another recipe, and not for other layers`() throws {
        try mount.run(built("cc=1"), old("a=1"), old("b=1"))
        #expect(try mount.run(built("cc=1"), old("a=1"), old("b=1"), as: mount.step(variables: ["A=1"])) == "a b")
        #expect(mount.cause == #"the variable "A" has changed"#)
    }

    @Test mutating func `are new after another step has used the sources for another platform`() throws {
        try mount.run(old("a=1"))
        try mount.run(old("a=1"), as: mount.step("other", platform: 2))
        #expect(try mount.run(old("a=1")) == "a" && mount.run(old("a=1")) == "")
    }

    @Test mutating func `are new once in a mount without a record`() throws {
        mount.newest = FileTime(seconds: 900)
        mount.seen = SeenInputs(newest: mount.newest)
        #expect(try mount.run(old("a=1")) == "a" && mount.run(old("a=1")) == "")
        #expect(SeenInputs(encoded: [1, 0, 0, 0, 0, 0]) == nil)
    }

    @Test mutating func `are the same for all steps of a build`() throws {
        for (build, files, variable) in [("1", "a=1 b=1", "A=1"), ("2", "a=1 b=2", "A=1"), ("3", "a=1 b=2", "A=2")] {
            var times: Set<FileTime?> = []
            for name in ["make", "install", "service"] {
                try mount.run(old(files), as: mount.step(name, build: build, variables: [variable]))
                times.insert(mount.shown["a"])
            }
            #expect(times.count == 1 && (times.first == FileTime(seconds: 5)) == (build == "1"))
        }
    }

    @Test mutating func `replace what a step of the same build has made from a placeholder`() throws {
        try mount.run(built("main=0"), as: mount.step("dependencies", build: "1"))
        #expect(try mount.run(built("main=0"), old("main=1"), as: mount.step(build: "1")) == "main")
    }

    @Test mutating func `do not take a step's rewrite of a source for a change`() throws {
        for build in ["1", "2"] {
            #expect(try mount.run(old("a=1 lock=1"), as: mount.step("first", build: build)) == "")
            #expect(try mount.run(old("a=1 lock=1"), built("lock=2"), as: mount.step("second", build: build)) == "")
        }
        let step = try mount.step("second", variables: ["A=1"])
        #expect(try mount.run(old("a=1 lock=1"), built("lock=2"), as: step) == "a lock")
    }

    @Test mutating func `are new for the differing files of another layer, and then for the contexts`() throws {
        try mount.run(built("cc=1 header=1"), old("a=1"))
        #expect(try mount.run(built("cc=1 header=2 added=1"), old("a=1")) == "a header")
        #expect(try mount.run(built("cc=1 header=2 added=1"), old("a=1")) == "")
    }

    @Test mutating func `stay in the layers of images that only share the mount`() throws {
        try mount.run(built("module=1"), as: mount.step("one"))
        try mount.run(built("module=2"), as: mount.step("two"))
        #expect(try mount.run(built("module=1"), as: mount.step("one")) == "")
        #expect(try mount.run(built("module=2"), as: mount.step("two")) == "")
    }

    @Test mutating func `are new for a file that returns with another content`() throws {
        try mount.run(built("a=1 generated=1"))
        try mount.run(built("a=1 generated=1"), built("generated!"))
        #expect(try mount.run(built("a=1 generated=2")) == "generated")
    }

    @Test mutating func `are new for a step that the record has forgotten`() throws {
        try mount.run(old("a=1"))
        for number in 1...64 { try mount.run(old("x\(number)=1"), as: mount.step("\(number)")) }
        #expect(try mount.run(old("a=1")) == "a")
    }

    @Test mutating func `are the recorded ones while only declared files change`() throws {
        func run(_ files: String) throws -> [String] {
            let end = mount.newest ?? mount.now
            try mount.run(fresh("d/ " + files), as: mount.step(declared: ["**/*.c"]))
            return mount.shown.filter { $0.value > end }.keys.sorted()
        }
        _ = try run("d/a.c=1 d/b.c=1 rules=1")
        #expect(try run("d/a.c=1 d/b.c=2 rules=1") == ["d/b.c"])
        #expect(try run("d/a.c=1 d/b.c=2 d/c.c=1 rules=1") == ["d", "d/c.c"])
        #expect(try run("d/a.c=1 d/b.c=2 d/c.c=1 rules=2") == ["d", "d/a.c", "d/b.c", "d/c.c", "rules"])
        #expect(try run("d/a.c=1 rules=2") == ["d", "d/a.c", "rules"] && run("d/a.c=1 rules=2") == [])
    }

    @Test(arguments: [("a=2 b=1", "a b"), ("a=1 b=1 c=1", "a b"), ("a=1", "a b"), ("a=1 b=1", "")])
    mutating func `are new after a merge with a run that had other ones`(theirs: String, renewed: String) throws {
        try mount.run(old("a=1 b=1"))
        let ancestor = mount
        var other = mount
        try other.run(old(theirs))
        try mount.run(old("a=1 b=1"))
        mount.take(from: other, since: ancestor)
        #expect(try mount.run(old("a=1 b=1")) == renewed)
        #expect(try mount.run(old("a=1 b=1")) == "")
    }

    @Test mutating func `keep their times after a merge with a run that did not see them`() throws {
        try mount.run(old("a=1"))
        try mount.run(old("b=1"), as: mount.step("other"))
        let ancestor = mount
        var other = mount
        try other.run(old("b=2"), as: other.step("other"))
        try mount.run(old("a=2"))
        mount.take(from: other, since: ancestor)
        #expect(try mount.run(old("a=2")) == "")
    }

    @Test mutating func `are later than the last run when the outputs of a placeholder are put back`() throws {
        try mount.run(old("main=dummy"), as: mount.step("writer"))
        let writer = mount
        try mount.run(old("main=real"))
        mount.take(from: writer)
        #expect(try mount.run(old("main=real")) == "main" && mount.shown["main"]?.seconds == 1_016)
    }

    @Test mutating func `are new when the outputs of another recipe are put back`() throws {
        try mount.run(old("a=1"), as: mount.step(variables: ["FLAGS=old"]))
        let writer = mount
        try mount.run(old("a=1"))
        mount.take(from: writer)
        #expect(try mount.run(old("a=1")) == "a" && mount.shown["a"]?.seconds == 1_016)
    }

    @Test mutating func `keep their order when they are new`() throws {
        try mount.run(old("source=1"))
        let layers = [7, 1_006].map { RecordedMount.Layer(text: "made\($0)=1", seconds: $0) }
        try mount.run(old("source=1"), layers[0], layers[1], as: mount.step(variables: ["A=1"]))
        #expect(mount.shown.sorted { $0.value < $1.value }.map(\.key) == ["source", "made7", "made1006"])
        #expect(Set(mount.shown.values).count == 3)
    }

    @Test mutating func `make a step wait until none is in the next second`() throws {
        mount.now.nanoseconds = 750_000_000
        #expect(try mount.run(.init(text: "a=1", seconds: 1_001)) == "" && mount.wait == 250_000_000)
        #expect(try mount.run(.init(text: "a=2", seconds: 5_000)) == "" && mount.wait == 0)
    }
}

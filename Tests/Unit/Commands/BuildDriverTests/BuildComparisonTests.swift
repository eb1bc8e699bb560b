// The causes that a comparison with earlier builds gives, and which builds count as those of one image.
import Digests
import DockerFlags
import Images
import MeshProtocol
import RPC
import Sandbox
import Testing

@testable import ProjectLoading
@testable import RebuildCauses

@Suite struct `Causes of a rebuild` {
    /// A chain of steps. COPY reads the files, and RUN gets the arguments.
    private struct Build {
        var lines = ["COPY .", "RUN a", "RUN b"]
        var files = ["a": "1", "src/b": "1"]
        var arguments = ["V": "1"]
        var base = "1"

        var lists: [FileHashes] { [FileHashes(id: 1, files: files.map { (Array($0.utf8), Array($1.utf8)) })] }

        var steps: [CurrentStep] {
            var key: UInt64 = 0
            return lines.enumerated().map { number, line in
                let isCopy = line.hasPrefix("COPY")
                var values = [ImageFingerprint.Value(.setting, "command", [line])]
                if !isCopy { values += arguments.sorted { $0.key < $1.key }.map { .init(.argument, $0, [$1]) } }
                if number == 0 { values.append(.init(.base, "0", [base])) }
                let content: UInt64 = isCopy ? lists[0].entries.reduce(0) { $0 &+ $1.hash } : 0
                key = ImageFingerprint.hash(["\(key) \(values) \(content)"])
                let inputs = number == 0 ? [] : [number - 1]
                let stored = ImageFingerprint.Step(
                    key: key, text: ImageFingerprint.hash([line]), keyword: isCopy ? 1 : 2, parent: inputs.first,
                    inputs: inputs, values: values)
                return CurrentStep(
                    stored: stored, stage: number, isMiss: true, files: isCopy ? [1] : [], bases: ["0": "os:1"])
            }
        }
    }

    /// - Parameter earlier: the oldest first; their commits are their numbers.
    private func causes(
        _ build: Build, after earlier: [Build] = [Build()], _ edit: (inout [CurrentStep]) -> Void = { _ in }
    ) throws -> [Int: String] {
        var old: [ImageFingerprint] = []
        for (number, build) in earlier.enumerated() {
            let whole = ImageFingerprint(
                commit: "\(number)", time: Int64(number), steps: build.steps.map(\.stored), files: build.lists)
            let stored = try #require(whole.stored)
            old.append(try ImageFingerprint(encoded: StoredFingerprint(encoded: stored.encoded).bytes))
        }
        var steps = build.steps
        edit(&steps)
        return BuildComparison.causes(of: steps, files: build.lists, commit: "new", among: old).mapValues {
            $0.replacing("changed since ", with: "")
        }
    }

    @Test func `are named once, at the first step that they reach`() throws {
        let build = Build(
            files: ["a": "2", "new/": "", "new/c": "1", "empty/": ""], arguments: ["V": "2", "W": "1"], base: "2")
        #expect(
            try causes(build) == [
                0: "0: base image os:1, directory empty/ (added), file a, file new/c (added), file src/b (removed)",
                1: "0: argument V, argument W (added)",
            ])
    }

    @Test func `follow instructions that came, went or were edited`() throws {
        #expect(try causes(Build(lines: ["RUN c", "COPY .", "RUN a", "RUN b"])) == [0: "0: instruction (added)"])
        #expect(try causes(Build(lines: ["COPY .", "RUN c", "RUN d"])) == [1: "0: instruction", 2: "0: instruction"])
        #expect(try causes(Build(lines: ["RUN a", "RUN b"])) == [0: "0: the instructions before it"])
    }

    @Test func `pass through a step that another build has cached`() throws {
        #expect(try causes(Build(files: ["a": "2", "src/b": "1"])) { $0[0].isMiss = false } == [1: "0: file a"])
    }

    @Test func `are not given for a lost result, a disabled cache or a first build`() throws {
        #expect(try causes(Build(), after: [Build(), Build(files: [:])]) == [:])
        #expect(try causes(Build(arguments: [:])) { $0[0].ignoresCache = true } == [:])
        #expect(try causes(Build(), after: []) == [:])
    }

    @Test func `come from the nearest variant, and then from the newest`() throws {
        let earlier = [Build(), Build(arguments: ["V": "2"])]
        #expect(try causes(Build(files: ["a": "1"]), after: earlier) == [0: "0: file src/b (removed)"])
        #expect(try causes(Build(arguments: ["V": "3"]), after: earlier) == [1: "1: argument V"])
    }

    @Test func `name directories where the files are too many`() throws {
        var old = Build()
        for number in 0..<6_000 { old.files["vendor/lib/\(number)"] = "1" }
        var build = old
        build.files["src/b"] = "2"
        #expect(try causes(build, after: [old]) == [0: "0: file src/b"])
        build.files["vendor/lib/7"] = nil
        #expect(try causes(build, after: [old]) == [0: "0: file src/b, files in vendor/lib/"])
        #expect(try causes(old)[0]?.hasSuffix("(added) and 5995 more") == true)
    }

    @Test func `are sought among the builds of one Docker image`() {
        func keys(
            _ options: [String: String], tag: String? = nil, text: UInt8 = 0, by caller: String = "a",
            client: String = "c"
        )
            -> [BlobDigest]
        {
            ImageLineage(
                DockerBuildRequest(context: .caller("context")), options: options, repository: tag, dockerfile: [text],
                caller: caller, commit: ""
            )
            .keys(for: HostPlatforms.host, client: client)
        }
        let shop = ["vcs:source": "https://job:token@git.test/shop.git"]
        #expect(
            keys(shop)
                == keys(
                    ["vcs:source": "git@git.test:shop", "vcs:localdir:context": "."], text: 1, by: "b", client: "d"))
        #expect(keys(shop, tag: "r/a").last == keys(shop).first)
        #expect(keys([:], tag: "r/a")[0] == keys([:], tag: "r/a", text: 1)[0])
        var all = [keys(shop), keys(shop, tag: "r/a"), keys([:], tag: "r/a"), keys([:], tag: "s/a"), keys([:])]
        all += [
            keys([:], text: 1), keys([:], by: "b"), keys([:], tag: "r/a", by: "b"), keys([:], tag: "r/a", client: "d"),
        ]
        for key in ["vcs:source", "vcs:localdir:context", "vcs:localdir:dockerfile", "filename"] {
            all.append(keys(shop.merging([key: "x"]) { $1 }))
        }
        #expect(Set(all.map(\.first)).count == all.count)
    }
}

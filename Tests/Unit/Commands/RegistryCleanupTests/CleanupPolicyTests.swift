// What stays beside the git policy's stages: other rules, relatives, shared manifests and service tags.
import Digests
import Images
import Stages
import Testing

@testable import RegistryCleanup

@Suite struct `A cleanup's policy` {
    @Test func `keeps all relatives of a stage that git keeps`() throws {
        var repo = try SampleRepo()
        let (root, legacy) = (repo.stage("root"), repo.stage("legacy"))
        let source = repo.stage("source", parent: root)
        let dependency = repo.stage(
            "dependency", labels: ["werf.io/base-image-id": "\(SampleRepo.digest("config " + legacy))"])
        let platform = repo.stage(
            "amd64", labels: ["werf-import-source-stage-id-1": source, "werf-dependency-stage-id-1": dependency])
        let index = repo.index(of: [platform])
        repo.stage("child", parent: platform)
        repo.commit("a")
        repo.record(index, at: "a")
        repo.reference("main", at: "a")
        #expect(
            try repo.rules() == [
                index: "git policy", platform: "image index platform", source: "import source",
                dependency: "dependency source", root: "ancestor", legacy: "ancestor",
            ])
    }

    @Test func `keeps recent stages, their indexes and their records`() throws {
        var repo = try SampleRepo()
        let (recent, old, rebuilt) = (
            repo.stage("recent", hoursAgo: 2), repo.stage("old", hoursAgo: 3), repo.stage("copied")
        )
        repo.inventory[repo.primary].tags[rebuilt]?.created = SampleRepo.now * 1_000
        let (index, dropped) = (repo.index(of: [recent, old]), repo.index(of: [old]))
        repo.record(recent, at: "unpushed")
        #expect(try repo.keptStages() == [])
        repo.policy.keepHours = 2
        #expect(try repo.rules()[index] == "built within last 2 hours")
        #expect(try repo.deletedTags() == [dropped])
    }

    @Test(arguments: [":STAGE", ":stable", "@DIGEST", ":moved@DIGEST", ":STAGE@OTHER"])
    func `keeps an image that is in use`(form: String) throws {
        var repo = try SampleRepo()
        let (used, unused) = (repo.stage("used"), repo.stage("unused"))
        repo.customTag("stable", of: used)
        let name = form.replacing("STAGE", with: used).replacing("DIGEST", with: "\(SampleRepo.digest(used))")
            .replacing("OTHER", with: "\(SampleRepo.digest("other"))")
        repo.policy.inUse.insert(try ImageReference("r.example.com/shop" + name), user: "pod/web")
        repo.policy.inUse.insert(try ImageReference("r.example.com/other:" + unused), user: "pod/other")
        #expect(try repo.plan().kept[repo.primary]?[used] == KeepReason("used in Kubernetes", detail: "pod/web"))
        #expect(try repo.deletedTags() == [unused])
    }

    @Test func `keeps the platforms of an untagged index that is in use`() throws {
        var repo = try SampleRepo()
        let platform = repo.stage("amd64")
        let index = repo.index(of: [platform])
        repo.inventory[repo.primary].tags[index] = nil
        repo.policy.inUse.insert(try ImageReference("r.example.com/shop@\(SampleRepo.digest(index))"), user: "pod/web")
        #expect(try repo.rules() == [platform: "image index platform"])
    }

    @Test func `keeps in the final repo what the primary keeps or a cluster uses`() throws {
        var repo = try SampleRepo()
        let stages = ["released", "used", "unused", "orphan"].map { repo.stage($0) }
        for stage in stages { repo.tag(stage, in: repo.final) }
        repo.inventory[repo.primary].tags[stages[3]] = nil
        repo.commit("a")
        repo.reference("main", at: "a")
        repo.record(stages[0], at: "a")
        repo.policy.inUse.insert(try ImageReference("r.example.com/final:" + stages[1]), user: "pod/web")
        #expect(try repo.rules(in: repo.final) == [stages[0]: "found in repo", stages[1]: "used in Kubernetes"])
        #expect(try repo.rules() == [stages[0]: "git policy", stages[1]: "used in Kubernetes"])
    }

    @Test(arguments: [true, false])
    func `keeps a final image that git keeps when the primary repo has lost it`(isRejected: Bool) throws {
        var repo = try SampleRepo()
        let (older, released) = (repo.build("a", hoursAgo: 1), repo.build("b", on: "a"))
        repo.reference("main", at: "b")
        repo.keep("main")
        repo.tag(released, in: repo.final)
        if isRejected { repo.tag(released + "-rejected") } else { repo.inventory[repo.primary].tags[released] = nil }
        for _ in 0..<2 {
            #expect(try repo.rules(in: repo.final) == [released: "git policy"])
            #expect(try repo.keptStages() == [older])
            for deletion in try repo.plan().batches.joined() { repo.apply(deletion) }
        }
    }

    @Test(
        arguments: [
            ("r.example.com:443/shop", true), ("node.example.com:5080/shop", true), ("proxy.example.com/r/shop", true),
            ("r.example.com/workshop", false), ("r.example.com/shop/tools", false),
        ])
    func `keeps a stage that a cluster pulls under another name`(name: String, isAlias: Bool) throws {
        var repo = try SampleRepo()
        let (byTag, byDigest, latest) = (repo.stage("tag"), repo.stage("digest"), repo.stage("latest"))
        repo.customTag("latest", of: latest)
        for image in [name, "\(name):\(byTag)", "\(name)@\(SampleRepo.digest(byDigest))"] {
            repo.policy.inUse.insert(try ImageReference(image), user: "pod/web")
        }
        #expect(try repo.keptStages() == (isAlias ? [byTag, byDigest, latest] : []))
    }

    @Test(arguments: [true, false])
    func `deletes an index at a custom tag only if it lists the same images`(isOfStages: Bool) throws {
        var repo = try SampleRepo()
        let platform = repo.stage("amd64")
        repo.customTag("v1", of: repo.index(of: [platform]))
        repo.tag("v1")
        repo.inventory[repo.primary].indexes[SampleRepo.digest("v1")] = [
            SampleRepo.digest(isOfStages ? platform : "theirs")
        ]
        #expect(try repo.deletedTags().contains("v1") == isOfStages)
    }

    @Test func `deletes a rejected stage unless it is in use, and keeps its parent for the rebuild`() throws {
        var repo = try SampleRepo()
        let parent = repo.stage("parent")
        let rejected = repo.stage("rejected", parent: parent)
        repo.commit("a")
        repo.reference("main", at: "a")
        let tags = [
            rejected, repo.record(rejected, at: "a"), repo.tag(rejected + "-rejected"), "v1",
            repo.customTag("v1", of: rejected),
        ]
        #expect(try repo.deletedTags() == Set(tags))
        repo.policy.inUse.insert(try ImageReference("r.example.com/shop:v1"), user: "pod/web")
        #expect(try repo.deletedTags() == [])
    }

    @Test func `keeps the marker of a rejected stage that cannot be deleted`() throws {
        var repo = try SampleRepo()
        let stage = repo.stage("dangling")
        let marker = repo.tag(stage + "-rejected")
        repo.inventory[repo.primary].tags[stage] = nil
        #expect(try repo.deletedTags() == [marker])
        repo.inventory[repo.primary].addDangling(stage)
        #expect(try repo.deletedTags() == [])
    }

    @Test(arguments: 0..<3)
    func `stops at a dangling image tag only if a rule keeps it`(number: Int) throws {
        var repo = try SampleRepo()
        let stage = repo.stage("app")
        let tag = [stage, repo.index(of: [stage]), repo.tag("prod")][number]
        repo.inventory[repo.primary].addDangling(tag)
        try repo.policy.checkDangling(repo.plan())
        #expect(try !repo.deletedTags().contains(tag))
        repo.policy.inUse.insert(try ImageReference("r.example.com/shop:" + tag), user: "pod/web")
        let plan = try repo.plan()
        #expect(throws: CleanupError.self) { try repo.policy.checkDangling(plan) }
    }

    @Test func `keeps a custom tag whose stage is gone, as it may have been moved`() throws {
        var repo = try SampleRepo()
        let stage = repo.stage("gone")
        repo.customTag("v1", of: stage)
        repo.inventory[repo.primary].tags[stage] = nil
        #expect(try repo.deletedTags() == [])
    }

    @Test func `keeps a custom tag that was moved to another index, with its platforms`() throws {
        var repo = try SampleRepo()
        let (old, new) = (repo.stage("old"), repo.stage("new"))
        let (earlier, later) = (repo.index(of: [old]), repo.index(of: [new]))
        repo.customTag("prod", of: later)
        repo.tag("prod", like: earlier)
        #expect(try repo.deletedTags() == [later, new])
    }

    @Test func `ties a custom tag in another manifest to its stage`() throws {
        var repo = try SampleRepo()
        let stage = repo.stage("app")
        let marker = repo.customTag("prod", of: stage)
        repo.tag("prod")
        repo.inventory[repo.primary].tags["prod"]?.imageID = SampleRepo.digest("config " + stage)
        #expect(try repo.plan().batches.map { Set($0.flatMap(\.tags)) } == [["prod"], [stage, marker]])
        for listed in ["prod", stage] {
            repo.policy.keepList = [listed]
            #expect(try repo.deletedTags() == [])
        }
    }

    @Test(arguments: [Int64(1), 3])
    func `takes the newer of a custom tag's markers in two repos`(timeInMeta: Int64) throws {
        let (primary, meta) = (try RepositoryName("r.example.com/shop"), try RepositoryName("r.example.com/meta"))
        var inventory = Inventory(CleanupRepos(primary: primary, service: meta))
        for (repository, time) in [(primary, 2), (meta, timeInMeta)] {
            inventory[repository].tags["custom-tag-meta-prod"] = TaggedManifest(
                tag: "custom-tag-meta-prod", digest: SampleRepo.digest("\(time)"), created: time,
                labels: ["tag": "prod", "stage-id": "\(time)"])
        }
        #expect(inventory.customTags == ["prod": "\(max(2, timeInMeta))"])
    }

    @Test func `keeps the import metadata that a kept stage's digest depends on`() throws {
        var repo = try SampleRepo()
        let (source, variant, other) = (
            repo.stage("source"), repo.stage("source", hoursAgo: 2_000), repo.stage("other")
        )
        let app = repo.stage("app", labels: ["werf-import-source-stage-id-1": source, "werf-import-checksum-1": "sum"])
        repo.commit("a")
        repo.reference("main", at: "a")
        repo.record(app, at: "a")
        for (id, from, checksum) in [
            ("own", source, "x"), ("variant", variant, "sum"), ("other", other, "sum"),
            ("external", "external-image:a", "sum"),
            ("unused", "external-image:b", "y"),
        ] { repo.tag("import-metadata-" + id, labels: ["source-stage-id": from, "checksum": checksum]) }
        repo.tag("import-metadata-invalid")
        #expect(
            try repo.deletedTags()
                == Set([variant, other] + ["other", "unused", "invalid"].map { "import-metadata-" + $0 }))
        repo.policy.keepList = [app]
        #expect(try repo.rules()[other] == "import source")
        repo.policy.keepList = []
        repo.record(repo.stage("by older werf", labels: ["werf-import-checksum-1": "sum"]), at: "a")
        #expect(try repo.rules()[other] == "import source")
    }

    @Test func `keeps a variant on an equal parent, and none on a parent with other inputs`() throws {
        var repo = try SampleRepo()
        let parents = ["a", "a", "b"].enumerated().map { number, inputs in
            let record = InputRecord(digest: StageDigest(of: ["parent"]), base: nil, inputs: SampleRepo.digest(inputs))
            return repo.stage("parent", hoursAgo: 100 - Int64(number), labels: [InputRecord.label: record.text])
        }
        let children = parents.enumerated().map { repo.stage("child", parent: $1, hoursAgo: 50 - Int64($0)) }
        repo.policy.keepList = [children[0]]
        #expect(try repo.keptStages() == [parents[0], children[0]])
        repo.policy.keepList.formUnion(parents)
        #expect(try repo.deletedTags() == [children[2]])
    }

    @Test func `applied again deletes nothing new, and keeps what builds used meanwhile`() throws {
        var repo = try SampleRepo()
        let (parent, tagged, unused, base) = (
            repo.stage("parent"), repo.stage("tagged"), repo.stage("unused"), repo.stage("base")
        )
        let reused = repo.stage("reused", parent: parent)
        let first = try repo.plan()
        #expect(first.deletedStages.count == 5)
        repo.record(reused, at: "unknown")
        repo.customTag("v1", of: tagged)
        repo.stage("new", parent: base)
        #expect(try repo.plan(within: first).batches.joined().flatMap(\.tags) == [unused])
    }

    @Test func `reads a keep list as editors save it`() throws {
        #expect(try KeepList.parse(Array("\u{FEFF}a\r\n\r\n  b \t\nc".utf8), path: "keep") == ["a", "b", "c"])
        let error = #expect(throws: CleanupError.self) { try KeepList.parse(Array("a\n\nb c".utf8), path: "keep") }
        #expect(error?.description.hasPrefix("keep:3: ") == true)
    }
}

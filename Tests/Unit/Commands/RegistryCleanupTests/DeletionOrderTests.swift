// Random repos, cleaned by runs that stop at random points.
import Digests
import Images
import Stages
import TestSupport
import Testing

@testable import RegistryCleanup

@Suite struct `The order of deletion` {
    private func randomRepo(_ numbers: inout SeededNumbers) throws -> SampleRepo {
        var repo = try SampleRepo()
        var stages: [String] = []
        func oneIn(_ count: Int) -> Bool { Int.random(in: 0..<count, using: &numbers) == 0 }
        for number in 0..<20 {
            let parent = oneIn(3) ? nil : stages.randomElement(using: &numbers)
            var stage = repo.stage("s\(number)", parent: parent)
            stages.append(stage)
            if oneIn(4) { stage = repo.index(of: [stage, stages.randomElement(using: &numbers) ?? stage]) }
            let hoursAgo = Int64.random(in: 0..<5, using: &numbers)
            if number == 0 {
                repo.commit("c0", hoursAgo: hoursAgo)
            } else {
                repo.commit("c\(number)", on: "c\(Int.random(in: 0..<number, using: &numbers))", hoursAgo: hoursAgo)
            }
            repo.record(stage, at: "c\(number)")
            if oneIn(5) { repo.reference("b\(number)", at: "c\(number)") }
            if oneIn(4) { repo.customTag("v\(number)", of: stage) }
            if oneIn(12) { repo.tag("foreign\(number)", like: stage) }
            if oneIn(3), TagKind(stage) == .stage { repo.tag(stage, in: repo.final) }
        }
        repo.keep("/.*/", images: .limit(last: 2))
        return repo
    }

    private func check(_ repo: SampleRepo, keeps kept: [RepositoryName: [String: KeepReason]]) {
        for (repository, tags) in kept { #expect(Set(tags.keys).isSubset(of: repo.inventory[repository].tags.keys)) }
        let primary = repo.inventory.primary
        let digests = Set(primary.tags.values.map(\.digest))
        let isWhole = primary.tags.allSatisfy { tag, manifest in
            primary.tags[manifest.labels[StageLabel.parentName] ?? tag] != nil
                && digests.isSuperset(of: primary.indexes[manifest.digest] ?? [])
                && (!tag.hasPrefix("v") || primary.tags["custom-tag-meta-" + tag] != nil)
        }
        #expect(isWhole)
    }

    @Test(arguments: UInt64(0)..<20)
    func `leaves every image whole at each point, and the next run finishes`(seed: UInt64) throws {
        var numbers = SeededNumbers(seed: seed)
        var repo = try randomRepo(&numbers)
        var plan = try repo.plan()
        let kept = plan.kept
        #expect(!plan.batches.isEmpty)
        while !plan.batches.isEmpty {
            let order = plan.batches.flatMap { $0.shuffled(using: &numbers) }
            for deletion in order.prefix(Int.random(in: 1...order.count, using: &numbers)) {
                repo.apply(deletion)
                check(repo, keeps: kept)
            }
            plan = try repo.plan()
        }
        for (repository, tags) in kept { #expect(Set(tags.keys) == Set(repo.inventory[repository].tags.keys)) }
    }

    @Test func `has a rejected stage before its marker, and ends for labels that form a cycle`() throws {
        var repo = try SampleRepo()
        let (rejected, one) = (repo.stage("rejected"), repo.stage("one"))
        let marker = repo.tag(rejected + "-rejected")
        let other = repo.stage("other", parent: one)
        repo.stage("one", parent: other)
        #expect(try repo.plan().batches.map { Set($0.flatMap(\.tags)) } == [[rejected], [marker], [one, other]])
    }
}

// Stages of staged images that run while what they stand on is being published, and what becomes of them when that changes.
import Digests
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Testing

@Suite struct `While a stage is being published` {
    private static let app = DrawnProject(
        .staged("app", .base("alpine"), .run("make"), .config("ENV"), .run("test"), .run("more")))
    private static let make = "run app/RUN1 on alpine"
    private static let test = "run app/RUN3 on alpine+1"
    private static let publishing = "publish app/RUN1 of alpine+1"

    /// Somebody else publishes `title` first.
    private static func overtaken(_ title: String, of project: DrawnProject) throws -> Teller {
        var first = Teller(project)
        first.tell()
        var story = Teller(project)
        let digest = try #require(first.registry.ids[title]?.digest)
        story.adopted[title] = StageID(digest: digest, timestamp: 777)
        return story
    }

    private static func runs(_ story: Teller) -> [String] { story.lines.filter { $0.hasPrefix("run ") } }

    @Test(arguments: [nil, 1] as [Int?])
    func `all that stands on it is built, and published afterwards`(limit: Int?) {
        var story = Teller(Self.app, tasksLimit: limit)
        story.heldBack = [Self.publishing]
        let lines = story.tell()
        #expect(Self.runs(story) == [Self.make, Self.test, "run app/RUN4 on alpine+2"])
        #expect(lines.filter { $0.hasPrefix("publish") } == [Self.publishing])
        story.release()
        #expect(
            story.lines.dropFirst(lines.count).filter { $0.hasPrefix("publish ") } == [
                "publish app/ENV2 of @1001", "publish app/RUN3 of @1002+1", "publish app/RUN4 of @1003+1",
            ])
        #expect(story.lines.last == "end: done")
    }

    /// A failure ends all publications: what it took minutes to make would be lost with it.
    @Test func `nothing on top of it is built where nobody keeps results`() {
        var story = Teller(Self.app, runsAhead: false)
        story.heldBack = [Self.publishing]
        story.tell()
        #expect(Self.runs(story) == [Self.make])
        story.release()
        #expect(Self.runs(story) == [Self.make, "run app/RUN3 on @1002", "run app/RUN4 on @1003"])
        #expect(story.lines.last == "end: done")
    }

    @Test func `another builder's stage with the same files changes nothing`() throws {
        var story = try Self.overtaken("app/RUN1", of: Self.app)
        story.areAdoptedAlike = true
        #expect(story.tell().last == "end: done")
        #expect(Self.runs(story) == [Self.make, Self.test, "run app/RUN4 on alpine+2"])
        #expect(story.publications["app/ENV2"]?.parent?.timestamp == 777)
    }

    @Test func `another builder's stage with other files has all on top of it made again`() throws {
        var story = try Self.overtaken("app/RUN1", of: Self.app)
        let lines = story.tell()
        #expect(
            Self.runs(story) == [
                Self.make, Self.test, "run app/RUN4 on alpine+2", "run app/RUN3 on @777", "run app/RUN4 on @777+1",
            ])
        #expect(lines.contains("stopped app/RUN4"))
        let reason = "depends on app/RUN1, which was published with different files, and will be rebuilt"
        #expect(lines.contains("warning: app/RUN3 \(reason)"))
        // The third layer that was made.
        let layers = story.publications["app/RUN3"]?.content.layers.map(\.diffID)
        #expect(layers == [BlobDigest(of: Array("3".utf8))])
        #expect(lines.last == "end: done")
    }

    @Test func `a linked copy stays what it is, and what stands on it does not`() throws {
        let linked = DrawnProject(
            .staged("app", .base("alpine"), .run("make"), .copy("files", isLinked: true), .run("test")))
        var story = try Self.overtaken("app/RUN1", of: linked)
        story.tell()
        #expect(
            Self.runs(story) == [
                Self.make, "run app/COPY2 on alpine+1", "run app/RUN3 on alpine+2", "run app/RUN3 on @777+1",
            ])
        #expect(story.lines.last == "end: done")
    }

    @Test func `images with the same stage go on with the same files`() throws {
        let two = DrawnProject(
            .staged("a", .base("alpine"), .run("make"), .run("a")),
            .staged("b", .base("alpine"), .run("make"), .run("b")))
        var story = try Self.overtaken("a/RUN1", of: two)
        story.tell()
        #expect(
            Self.runs(story) == [
                "run a/RUN1 on alpine", "run a/RUN2 on alpine+1", "run b/RUN2 on alpine+1", "run a/RUN2 on @777",
                "run b/RUN2 on @777",
            ])
        #expect(story.lines.last == "end: done")
    }

    @Test func `a failure of that is the build's, and nothing on top is published`() {
        for keepsGoing in [false, true] {
            var story = Teller(Self.app, keepsGoing: keepsGoing)
            story.heldBack = [Self.test]
            story.failing = [Self.publishing: "the registry is full"]
            story.tell()
            // A build that keeps going waits for what runs: its node remembers it.
            #expect((story.outcome == nil) == keepsGoing)
            story.release()
            #expect(story.lines.last == "end: stage app/RUN1: the registry is full")
            #expect(story.lines.filter { $0.hasPrefix("publish") } == [Self.publishing])
            #expect(story.outcome?.records.isEmpty == true)
        }
    }

    @Test func `a stop ends both`() {
        var story = Teller(Self.app)
        story.heldBack = [Self.test, Self.publishing]
        story.tell()
        story.send(.cancelled(.user))
        #expect(story.lines.filter { $0.hasPrefix("stopped ") }.sorted() == ["stopped app/RUN1", "stopped app/RUN3"])
        #expect(story.lines.last == "end: stopped by the user")
    }
}

@Suite struct `A run on files that count no more` {
    /// What is published has other files than the stage that runs is being made on.
    private static func outdated() throws -> (machine: BuildMachine, run: BuildMachine.Job) {
        var story = Teller(DrawnProject(.staged("app", .base("alpine"), .run("make"), .run("test"))))
        story.heldBack = ["run app/RUN2 on alpine+1", "publish app/RUN1 of alpine+1"]
        story.tell()
        let runs = story.held.compactMap { if case .run(let jobs, _) = $0 { jobs[0] } else { nil } }
        let publications = story.held.compactMap { if case .publish(let job, _) = $0 { job } else { nil } }
        let run = try #require(runs.first)
        let publication = try #require(publications.first)
        let digest = try #require(story.publications["app/RUN1"]?.digest)
        let theirs = Registry.published(StageID(digest: digest, timestamp: 777))
        let outcome = PublishOutcome(published: theirs, isAdopted: true, layers: nil, pulledFrom: nil, duration: .zero)
        let effects = story.machine.step(.published(publication, outcome), now: .init(nanoseconds: 0))
        #expect(effects.contains { if case .stop(run) = $0 { true } else { false } })
        return (story.machine, run)
    }

    @Test func `comes to nothing, whatever it says before it hears of the stop`() throws {
        let (before, run) = try Self.outdated()
        let ends: [BuildMachine.Event] = [
            .ran(run, StageResult(layer: nil, pulledFrom: nil, duration: .zero)),
            .jobFailed(run, message: "no such file", .failed), .jobFailed(run, message: "", .stopped),
        ]
        for end in ends {
            var machine = before
            let effects = machine.step(end, now: .init(nanoseconds: 0))
            let roots = effects.compactMap { effect -> StageID? in
                guard case .run(_, let orders) = effect, case .published(let id) = orders[0].parent.root else {
                    return nil
                }
                return id
            }
            #expect(roots.map(\.timestamp) == [777])
        }
    }

    @Test func `is waited for when the build is stopped`() throws {
        let (before, run) = try Self.outdated()
        var machine = before
        let ends = [BuildMachine.Event.cancelled(.user), .jobFailed(run, message: "", .stopped)].map { event in
            machine.step(event, now: .init(nanoseconds: 0)).compactMap { effect -> String? in
                if case .end(let outcome) = effect { outcome.failure } else { nil }
            }
        }
        #expect(ends == [[], ["stopped by the user"]])
    }

    /// Its layer was only there, and is made again; what was being published is the first one all the same.
    @Test func `begins again where a publication outlives the node that made its layer`() throws {
        var story = try TwoNodes(DrawnProject(.staged("app", .base("alpine"), .run("a"), .run("b"))), steps: [])
        story.publishesLate = true
        let maker = try #require(story.shards.first?.first)
        story.make(maker)
        story.lose(maker.node)
        try #require(story.shards.count == 3)
        story.make(story.shards[2][0])
        try #require(story.shards.count == 4)
        let outdated = story.shards[3][0]
        story.publish()
        #expect(story.stopped.contains(outdated))
        story.send(.jobFailed(outdated, message: "", .stopped))
        try #require(story.shards.count == 5)
        let layer = story.make(story.shards[4][0])
        story.publish()
        #expect(story.published.last?.content.layers.map(\.diffID) == [layer])
        let outcome = try #require(story.outcome)
        #expect(outcome.failure == nil)
    }
}

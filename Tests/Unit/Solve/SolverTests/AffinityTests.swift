// Where the stages of an image with a `tmp_dir` run, and what happens when they cannot.
import Digests
import Images
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Testing

/// Three shell stages, each given when the one before is published, on a client without slots and some nodes.
private struct ShellBuild {
    private var machine: BuildMachine
    private(set) var runs: [(job: BuildMachine.Job, order: ExecRequest)] = []
    private(set) var outcome: BuildOutcome?

    static func node(_ number: UInt32, _ capabilities: Capabilities = .bash) -> NodeArrival {
        let capacity = Scheduler.NodeCapacity(
            run: number == 0 ? 0 : 1, transfer: number == 0 ? 1 : 0,
            capabilities: capabilities.rawValue)
        return NodeArrival(
            id: .init(number), name: number == 0 ? "" : "n\(number)", capacity: capacity, worker: NoWorker())
    }

    init(_ first: NodeArrival) {
        let target = BuildTarget(
            name: "app", platform: Platform(os: "linux", architecture: "amd64"), needs: [], isFinal: true,
            configType: .stapel, hasEarlySteps: false)
        machine = BuildMachine(
            BuildRequest(targets: [target], mode: .build, retries: 1, repo: "r", beganAt: 0),
            nodes: [Self.node(0), first],
            now: Scheduler.Moment(nanoseconds: 0))
        send(.listed([]))
    }

    mutating func finishStage() {
        guard let job = runs.last?.job else { return }
        send(.ran(job, StageResult(layer: nil, pulledFrom: nil, duration: .seconds(1))))
    }

    mutating func wait(_ seconds: Int64) {
        send(.tick)
        send(.tick, at: seconds)
    }

    mutating func send(_ event: BuildMachine.Event, at seconds: Int64 = 0) {
        for effect in machine.step(event, now: Scheduler.Moment(nanoseconds: seconds * 1_000_000_000)) {
            switch effect {
            case .expand(let request): send(.expanded(image: 0, Self.expansion(request.stages.count)), at: seconds)
            case .run(let jobs, let orders): runs += zip(jobs, orders).map { ($0, $1) }
            case .publish(let job, let order):
                let stage = Registry.published(StageID(digest: order.digest, timestamp: 1))
                let outcome = PublishOutcome(
                    published: stage, isAdopted: false, layers: [], pulledFrom: nil, duration: .seconds(1))
                send(.published(job, outcome), at: seconds)
            case .rejectBroken: send(.rejected(false), at: seconds)
            case .list: send(.listed([]), at: seconds)
            case .end(let outcome): self.outcome = outcome
            default: break
            }
        }
    }

    private static func expansion(_ number: Int) -> Expansion {
        let (index, name) = (StageIndex(image: 0, number: number), ["install", "beforeSetup", "setup"][number])
        let commands = StapelCommands(language: .bash, items: [name], mounts: [.temporary(id: "t", target: "/t")])
        let stage = Stage(
            title: StageTitle(image: "app", name: name, text: name, place: ""), publicity: .published,
            parent: number == 0 ? nil : StageIndex(image: 0, number: number - 1),
            work: .stapel(StapelWork(commands: commands)), rule: DigestRule(platform: nil, keyword: name, inputs: []))
        return Expansion(stages: [stage], next: number == 2 ? .done(last: index) : .after(index))
    }
}

@Suite struct `Stages with a tmp_dir` {
    private let first = Scheduler.NodeID(1)

    /// The first stage has run on node 1, the second runs there, and node 2 is idle.
    private func begun() -> ShellBuild {
        var build = ShellBuild(ShellBuild.node(1))
        build.send(.nodeJoined(ShellBuild.node(2)))
        build.finishStage()
        return build
    }

    @Test func `stay on the node that has it, while another is idle`() {
        var build = begun()
        build.finishStage()
        #expect(build.runs.map(\.job.node) == [first, first, first])
        #expect(build.runs.map(\.order.existingDirectories) == [[], ["t"], ["t"]])
    }

    @Test func `wait for a drained node when there is no other`() {
        var build = ShellBuild(ShellBuild.node(1))
        build.send(.nodeLeft(first, .draining, reason: "it is draining"))
        build.finishStage()
        build.wait(10)
        build.send(.nodeJoined(ShellBuild.node(1)), at: 10)
        #expect(build.runs.map(\.order.existingDirectories) == [[], ["t"]])
    }

    @Test func `finish on a drained node when the last has begun`() {
        var build = begun()
        build.finishStage()
        build.send(.nodeLeft(first, .draining, reason: "it is draining"))
        build.wait(10)
        build.finishStage()
        build.wait(20)
        #expect(build.runs.count == 3)
    }

    @Test(arguments: [Scheduler.Departure.lost, .draining])
    func `start again elsewhere, without the cache, when that node is gone`(departure: Scheduler.Departure) {
        var build = begun()
        build.send(.nodeLeft(first, departure, reason: "a reason"))
        build.finishStage()
        build.send(.tick)
        for _ in 0..<2 { build.finishStage() }
        #expect(build.runs.map(\.job.node.raw) == [1, 1, 2, 2, 2])
        #expect(build.runs.map(\.order.existingDirectories) == [[], ["t"], [], ["t"], ["t"]])
        #expect(build.runs.map(\.order.ignoresCache) == [false, false, true, true, true])
    }

    @Test func `start again on an untried node after a failed attempt, a limited number of times`() throws {
        var build = begun()
        for node: UInt32 in 3...5 { build.send(.nodeJoined(ShellBuild.node(node))) }
        for _ in 0..<BuildMachine.attemptsMax {
            #expect(build.outcome == nil)
            build.send(.jobFailed(try #require(build.runs.last).job, message: "no space", .retryable))
            build.finishStage()
        }
        #expect(Set(build.runs.map(\.job.node)).count == BuildMachine.attemptsMax)
        #expect(build.outcome?.failure?.contains("failed there (no space). The image was started 4 times") == true)
    }

    @Test(arguments: [100, 200] as [Int64])
    func `start again after running out of memory only if a node has more`(memory: Int64) throws {
        var (build, other) = (begun(), ShellBuild.node(2))
        other.capacity.memory = memory
        build.send(.nodeJoined(other))
        build.send(.jobFailed(try #require(build.runs.last).job, message: "out of memory", .outOfMemory(100)))
        #expect(build.runs.map(\.job.node.raw) == (memory > 100 ? [1, 1, 2] : [1, 1]))
        #expect((build.outcome == nil) == (memory > 100))
    }

    @Test func `go elsewhere when the node is lost during the first`() {
        var build = ShellBuild(ShellBuild.node(1))
        build.send(.nodeJoined(ShellBuild.node(2)))
        build.send(.nodeLeft(first, .lost, reason: "a reason"))
        build.finishStage()
        #expect(build.runs.map(\.job.node.raw) == [1, 2, 2])
    }

    @Test func `name the package that no node has`() {
        var build = ShellBuild(ShellBuild.node(1, .ansible))
        build.wait(10)
        #expect(build.runs.isEmpty)
        #expect(build.outcome?.failure?.contains("app/install needs the package bash-static") == true)
    }
}

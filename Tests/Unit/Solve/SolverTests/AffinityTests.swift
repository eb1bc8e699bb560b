// Where stages run that need an interpreter, and what happens when no node has it.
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
        let commands = StapelCommands(language: .bash, items: [name])
        let stage = Stage(
            title: StageTitle(image: "app", name: name, text: name, place: ""), publicity: .published,
            parent: number == 0 ? nil : StageIndex(image: 0, number: number - 1),
            work: .stapel(StapelWork(commands: commands)), rule: DigestRule(platform: nil, keyword: name, inputs: []))
        return Expansion(stages: [stage], next: number == 2 ? .done(last: index) : .after(index))
    }
}

@Suite struct `Shell stages` {
    @Test func `run only on nodes with their interpreter`() {
        var build = ShellBuild(ShellBuild.node(1, .ansible))
        build.send(.nodeJoined(ShellBuild.node(2)))
        for _ in 0..<2 { build.finishStage() }
        #expect(build.runs.map(\.job.node.raw) == [2, 2, 2])
    }

    @Test func `name the package that no node has`() {
        var build = ShellBuild(ShellBuild.node(1, .ansible))
        build.wait(10)
        #expect(build.runs.isEmpty)
        #expect(build.outcome?.failure?.contains("app/install needs the package bash-static") == true)
    }
}

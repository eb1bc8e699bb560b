// The project as one builder reads it; it knows what each stage is built on, and checks orders against that.
import Digests
import Images
import Reports
package import Solver
package import Stages
import Synchronization

package final class SimulatedProject: Frontend {
    private struct State {
        var stages: [Int: [Stage]] = [:]
        var expansions: [Int: Int] = [:]
        /// Digests of the steps of unstaged images.
        var digests: [StageIndex: StageDigest] = [:]
        var asking = 0
        var peak = 0
        var isOver = false
        var hasFailed = false
        var rounds = 0
        var answered: Set<AncestryQuestion> = []
        /// Found to have no layers, and not rejected yet.
        var unreadable: [StageID] = []
    }

    package let drawn: DrawnProject
    package let builder: String
    let world: SimulatedWorld
    private let state = Mutex(State())

    package init(_ drawn: DrawnProject, _ world: SimulatedWorld, builder: String) {
        self.drawn = drawn
        self.world = world
        self.builder = builder
    }

    package var asking: Int { state.withLock { $0.asking } }
    package var peakOfQuestions: Int { state.withLock { $0.peak } }

    /// The build has ended: nothing may happen any more.
    package func end() { state.withLock { $0.isOver = true } }

    /// A failure was reported: nothing may begin any more.
    package func noteFailure() { state.withLock { $0.hasFailed = true } }

    func requireBusy(_ what: String) {
        let (isOver, hasFailed) = state.withLock { ($0.isOver, $0.hasFailed) }
        world.require(!isOver, "\(what) began after the end")
        world.require(!hasFailed, "\(what) began after a failure")
    }

    /// A question to the world: takes time, and may fail.
    func ask(_ what: String, failing percent: Int? = nil, _ work: () async throws -> Void) async throws {
        state.withLock { state in
            state.asking += 1
            state.peak = max(state.peak, state.asking)
        }
        defer { state.withLock { $0.asking -= 1 } }
        world.require(!state.withLock { $0.isOver }, "\(what) was asked after the end")
        try await work()
        try world.mayFail(percent ?? world.faults.failingQuestions, what)
    }

    /// The build begins, or starts over.
    func beginRound() {
        state.withLock {
            $0.hasFailed = false
            $0.rounds = $0.rounds + 1
        }
    }

    var rounds: Int { state.withLock { $0.rounds } }

    /// Reads the layers of the published stages that `contents` are built on, and notes those that have none.
    func readLayers(below contents: [StageContent], for what: String) throws {
        let ids = contents.compactMap { content -> StageID? in
            if case .published(let id) = content.root { id } else { nil }
        }
        let lost = world.state.withLock { ids.filter($0.withoutLayers.contains) }
        guard let first = lost.first else { return }
        state.withLock { $0.unreadable += lost }
        world.say("\(builder): \(what) finds no layers in \(first)")
        throw SimulatedFault(description: "no layers in \(first)")
    }

    func takeUnreadable() -> [StageID] {
        state.withLock { state in
            defer { state.unreadable = [] }
            return state.unreadable
        }
    }

    // MARK: Frontend

    package func isCurrent(
        _ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]
    ) async -> Bool {
        try? await world.pass(longest: 50)
        world.say("\(builder) compares \(stage.title) with \(commit)")
        return commit == drawn.images[index.image].commit
    }

    package func isAncestor(_ question: AncestryQuestion) async throws -> Bool {
        let what = "whether \(question.commit) is an ancestor of \(question.head)"
        try await ask(what) { try await world.pass(longest: 50) }
        world.say("\(builder) asks \(what)")
        let isNew = state.withLock { $0.answered.insert(question).inserted }
        let isNeeded = question.commit != question.head || question.virtualMerge != nil
        world.require(isNew && isNeeded, "\(builder) need not ask \(what)")
        return Branches.isAncestor(question.commit, of: question.head)
    }

    package func expand(_ request: ExpansionRequest) async throws -> Expansion {
        let (image, drawn) = (request.image, drawn.images[request.image])
        let what = drawn.defers(request) ? "name" : "Dockerfile"
        try await ask("\(what) of \(drawn.name)", failing: world.faults.failingReads) {
            try await world.pass(longest: 50)
        }
        let expansion = drawn.expansion(
            request, base: drawn.standsOnDependency ? base(request.dependencies[0].id) : nil)
        // Early steps may be running.
        if !drawn.defers(request) { note(expansion.stages, of: image) }
        return expansion
    }

    package func earlySteps(_ request: EarlyRequest) async -> EarlySteps? {
        let drawn = drawn.images[request.image]
        guard drawn.standsOnDependency else { return nil }
        let expansions = state.withLock { $0.expansions[request.image] }
        try? await ask("early steps of \(drawn.name)", failing: 0) { try await world.pass(longest: 50) }
        let base =
            switch request.dependencies[0] {
            case .published(let stage): base(stage.id)
            case .unpublished(let image): base(unpublished: image.content)
            }
        guard let steps = drawn.earlySteps(request, base: base) else { return nil }
        // A late answer is dropped.
        if state.withLock({ $0.expansions[request.image] }) == expansions { note(steps.stages, of: request.image) }
        world.say("\(builder) has early steps of \(drawn.name)")
        return steps
    }

    private func base(_ id: StageID) -> BaseImage {
        let content = world.state.withLock { $0.stored[id]?.content } ?? StageContent(root: .scratch)
        return DrawnImage.base(content, manifest: SimulatedRepo.manifestDigest(of: id))
    }

    private func base(unpublished content: StageContent) -> BaseImage {
        world.state.withLock { state in
            let fingerprint = state.fingerprint(content)
            let manifest = BlobDigest(of: Array(fingerprint.utf8))
            state.fingerprints[manifest] = fingerprint
            return DrawnImage.base(content, manifest: manifest)
        }
    }

    private func note(_ stages: [Stage], of image: Int) {
        var namer = DigestMachine()
        for (number, stage) in stages.enumerated() {
            let index = StageIndex(image: image, number: number)
            guard case .base(let base) = stage.work else {
                note(namer.step(.added(index, stage.rule)))
                continue
            }
            note(namer.step(.resolved(index, manifest: base.manifestDigest)))
        }
        state.withLock { state in
            state.stages[image] = stages
            state.expansions[image, default: 0] += 1
        }
    }

    private func note(_ effects: [DigestMachine.Effect]) {
        for case .named(let stage, let digest) in effects { state.withLock { $0.digests[stage] = digest } }
    }

    // MARK: Orders

    func check(_ order: ExecRequest) {
        guard let stage = stage(order.stage) else { return }
        check(order.parent, is: stage.parent, for: order.title)
        for source in stage.sources {
            guard let content = order.sources[source] else {
                world.require(false, "\(order.title) runs without its source \(source)")
                continue
            }
            check(content, is: source, for: order.title)
        }
    }

    func check(_ order: PublishRequest) {
        guard let stage = stage(order.stage) else { return }
        world.require(stage.publicity == .published, "\(order.title) is published before its image is expanded")
        guard !stage.collectsSteps else { return check(order.content, is: stage.parent, for: order.title) }
        // A staged stage is what it is built on, which is in the repo, and at most one layer.
        let below = StageContent(root: order.content.root)
        if let layer = order.content.layers.last {
            let isRight = origin(layer)?.digest == order.digest && world.wasMade(layer, on: below)
            world.require(isRight, "\(order.title) is published with a layer that was made for something else")
        }
        world.require(order.content.layers.count <= 1, "\(order.title) has \(order.content.layers.count) layers")
        check(below, is: stage.parent, for: order.title)
        guard let parent = stage.parent, self.stage(parent)?.publicity == .published else { return }
        guard case .published(let id) = order.content.root else {
            return world.require(false, "\(order.title): what it is built on is not in the repo")
        }
        world.require(order.parent == id, "\(order.title) names another parent than it is built on")
    }

    /// Whether `content` is that of the stage `index`; nil is scratch.
    private func check(_ content: StageContent, is index: StageIndex?, for title: StageTitle) {
        guard let index, let stage = stage(index) else {
            let isScratch = world.areEqual(content, StageContent(root: .scratch))
            return world.require(isScratch, "\(title) is not built on scratch")
        }
        switch stage.publicity {
        case .base: check(content, isBase: stage, for: title)
        case .published: checkMade(content, for: title)
        case .step: checkSteps(content, of: index, for: title)
        }
    }

    /// A dependency may come as the layers that it is being published with.
    private func check(_ content: StageContent, isBase stage: Stage?, for title: StageTitle) {
        guard case .base(let base)? = stage?.work, !base.config.diffIDs.isEmpty else {
            return world.require(
                content.layers.isEmpty, "\(title): \(content.layers.count) layers are of no stage below it")
        }
        world.require(world.areEqual(content, StageContent(root: .base(base))), "\(title) is not built on its base")
    }

    /// What is built on a stage may be begun before that is in the repo: each layer was made on what lies below it, and all
    /// of them stand on a stage that is there, or on a base.
    private func checkMade(_ content: StageContent, for title: StageTitle) {
        if case .published(let id) = content.root {
            let isThere = world.state.withLock { $0.tags.contains(id.description) }
            world.require(isThere, "\(title): what it is built on, \(id), is not there")
        }
        for (number, layer) in content.layers.enumerated() {
            let below = StageContent(root: content.root, layers: Array(content.layers.prefix(number)))
            world.require(
                world.wasMade(layer, on: below), "\(title): a layer was made on something else than what is below it")
        }
    }

    /// Every layer was made for its step, on exactly what lies below it here.
    private func checkSteps(_ content: StageContent, of index: StageIndex, for title: StageTitle) {
        var (layers, chain) = (content.layers, [Stage]())
        let bottom = sequence(first: index) { self.stage($0)?.parent }.reversed().first.flatMap { stage($0) }
        let inherited = max(Self.layerCount(of: bottom?.work) - Self.layerCount(of: content.root), 0)
        var current: StageIndex? = index
        while let place = current, let stage = stage(place) {
            chain.append(stage)
            current = stage.parent
            guard stage.work.changesFiles else { continue }
            let digest = state.withLock { $0.digests[place] }
            guard let layer = layers.last, origin(layer)?.digest == digest, layers.count > inherited else { continue }
            layers.removeLast()
            let below = StageContent(root: content.root, layers: layers)
            world.require(
                world.wasMade(layer, on: below), "\(title): a layer was made on something else than what is below it")
        }
        check(StageContent(root: content.root, layers: layers), isBase: bottom, for: title)
        let expected = chain.reversed().compactMap(\.history)
        let found = content.changes.compactMap { change in
            if case .history(let createdBy, _) = change { createdBy } else { nil }
        }
        world.require(found == expected, "\(title): its history is \(found), and should be \(expected)")
        let lines = content.changes.count { if case .history(_, false) = $0 { true } else { false } }
        let own = content.layers.count - inherited
        world.require(lines == own, "\(title): \(lines) lines for \(own) layers")
    }

    private static func layerCount(of work: StageWork?) -> Int {
        if case .base(let base)? = work { base.config.diffIDs.count } else { 0 }
    }

    private static func layerCount(of root: ContentRoot) -> Int {
        if case .base(let base) = root { base.config.diffIDs.count } else { 0 }
    }

    private func origin(_ layer: LayerID) -> (digest: StageDigest, below: String?)? {
        world.state.withLock { $0.origins[layer.diffID] }
    }

    private func stage(_ index: StageIndex) -> Stage? {
        state.withLock { $0.stages[index.image]?[index.number] }
    }
}

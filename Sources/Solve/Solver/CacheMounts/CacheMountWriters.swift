// Finds the steps whose writes a stage needs in a cache mount, in its image and in those that it is built on.
import Digests
import Images
import Reports
import Scheduling
import Stages

/// This is a read-only snapshot of the build's images and nodes. It must be created anew after they change.
struct CacheMountWriters {
    let images: [ImageState]
    let makers: [StageKey: StageIndex]
    let nodes: [Scheduler.NodeID: NodeArrival]
    /// Unix milliseconds.
    let now: Int64

    /// A lineage has the writers of one cache below one stage.
    struct Lineage {
        /// The writers that no other writer depends on.
        var latest: [StageIndex] = []
        var all: [StageIndex] = []
        /// Images between the stage and those writers whose steps are not known, the nearest first. The first that is known to be
        /// a writer, or whose ID a snapshot has, stands for all of them.
        var bases: [Base] = []
    }

    /// This is an image below a stage whose steps are not known, and which may have written to the cache.
    struct Base {
        let id: BlobDigest
        /// Nil for an image that this build does not make.
        var image: Int?
        /// The image's label names the cache as written.
        var isWriter = false
    }

    /// These are the writers that must run again, with the caches that they write.
    struct Rerun {
        private(set) var caches: Set<BlobDigest> = []
        private(set) var stages: [StageIndex] = []
        /// The images whose steps are not known.
        private(set) var images: Set<Int> = []

        var isEmpty: Bool { caches.isEmpty }

        mutating func add(_ lineage: Lineage, of cache: BlobDigest) {
            let bases = lineage.bases.compactMap(\.image)
            guard !lineage.all.isEmpty || !bases.isEmpty else { return }
            caches.insert(cache)
            stages = Set(stages + lineage.all).sorted()
            images.formUnion(bases)
        }
    }

    func names(of rerun: Rerun) -> String {
        let stages = rerun.stages.map {
            self[$0].stage.linkedImage == nil ? self[$0].stage.title.description : "a linked target"
        }
        return (rerun.images.sorted().map { images[$0].target.subject } + stages).joined(separator: ", ")
    }

    subscript(index: StageIndex) -> (stage: Stage, state: StageState) {
        (images[index.image].stages[index.number], images[index.image].states[index.number])
    }

    func caches(of index: StageIndex) -> [MountedCache] { images[index.image].cacheGraph.caches(of: index.number) }

    /// - Parameter others: further writers of the stage's image that count as below it.
    func lineage(below index: StageIndex, _ cache: BlobDigest, with others: [Int] = []) -> Lineage {
        let graph = images[index.image].cacheGraph
        let writers = graph.writers(below: index.number, cache).union(others)
        guard writers.isEmpty else {
            func indexes(_ numbers: [Int]) -> [StageIndex] {
                numbers.map { StageIndex(image: index.image, number: $0) }
            }
            return Lineage(latest: indexes(graph.latest(of: writers, cache)), all: indexes(writers.sorted()))
        }
        if let need = imageBelow(index) { return lineage(of: need, cache) }
        return Lineage(bases: baseID(of: index).map { [Base(id: $0)] } ?? [])
    }

    /// Returns the published image of the build that the stage is built on, if its base is one.
    func imageBelow(_ index: StageIndex) -> Int? {
        guard let id = baseID(of: index) else { return nil }
        return images[index.image].target.needs.first { images[$0].published?.facts.imageID == id }
    }

    /// An unstaged image that was a cache hit has no steps, and may be built on any image that it needs.
    private func lineage(of image: Int, _ cache: BlobDigest) -> Lineage {
        var open = [image][...]
        var seen = Set([image])
        var bases = [Base]()
        while let next = open.popFirst() {
            guard let last = images[next].last, let published = images[next].published else { continue }
            if self[last].stage.isDeferred, self[last].stage.parent == nil {
                let isWriter = WrittenCacheMounts.contains(cache, in: published.labels, of: published.id.digest)
                bases.append(Base(id: published.facts.imageID, image: next, isWriter: isWriter))
                open += images[next].target.needs.filter { seen.insert($0).inserted }
                continue
            }
            let below = lineage(upTo: last, cache)
            bases += below.bases
            if !below.latest.isEmpty { return Lineage(latest: below.latest, all: below.all, bases: bases) }
        }
        return Lineage(bases: bases)
    }

    /// The caches that the stage or a stage below it in its image writes to.
    func written(upTo index: StageIndex) -> [MountedCache] {
        let graph = images[index.image].cacheGraph
        let all = Dictionary(graph.caches.joined().filter(\.isWritable).map { ($0.id, $0) }) { $1 }
        return all.sorted { $0.key < $1.key }.map(\.value).filter {
            graph.writes(index.number, to: $0.id) || !graph.writers(below: index.number, $0.id).isEmpty
        }
    }

    /// Whether the work gives a tag to a stage that has writes.
    func publishesWrites(_ work: VertexTable.Work) -> Bool {
        guard case .publish(let index) = work else { return false }
        return images[index.image].target.isPublished && !written(upTo: index).isEmpty
    }

    /// What a stage that is published says about cache mounts.
    func labels(of index: StageIndex) -> [String: String] {
        let (stage, state) = self[index]
        guard stage.collectsSteps, images[index.image].target.isPublished, let digest = state.digest,
            let text = WrittenCacheMounts.text(of: written(upTo: index).map(\.id), by: digest)
        else { return [:] }
        return [WrittenCacheMounts.label: text]
    }

    /// The stage itself included.
    func lineage(upTo index: StageIndex, _ cache: BlobDigest) -> Lineage {
        lineage(
            below: index, cache,
            with: images[index.image].cacheGraph.writes(index.number, to: cache) ? [index.number] : [])
    }

    private func baseID(of index: StageIndex) -> BlobDigest? {
        var root = index
        while let parent = images[root.image].stages[root.number].parent { root = parent }
        guard case .base(let base) = self[root].stage.work else { return self[root].stage.deferredBase }
        return base.linked == nil ? base.manifest.config.digest : nil
    }

    /// The stage whose run stands for this one in the build; nil for a cache hit, and for one that is not planned.
    func maker(of index: StageIndex) -> StageIndex? {
        switch self[index].state.fate {
        case .made: index
        case .follows(let maker): maker
        case .remembered: images[index.image].key(of: index.number).flatMap { makers[$0] }
        case .unknown, .reused, .given: nil
        }
    }

    /// The vertices of the partners that the stage waits for, so that it can start from their snapshot.
    func partnerRuns(of index: StageIndex) -> [Scheduler.StageIndex] {
        let partners = caches(of: index).flatMap { images[index.image].cacheGraph.partners(of: index.number, $0.id) }
        let runs = partners.compactMap { number -> Scheduler.StageIndex? in
            guard let maker = maker(of: StageIndex(image: index.image, number: number)),
                case .made(let run, _) = self[maker].state.fate
            else { return nil }
            return run
        }
        return Set(runs).sorted()
    }

    /// Whether one of `steps` and an image below `image` both mount caches, be they the same or not. The steps can't
    /// start early then: the writes below them are found by their base's image ID.
    func areNeeded(by steps: [Stage], of image: Int) -> Bool {
        steps.contains { !$0.caches.isEmpty } && hasWriters(below: image)
    }

    private func hasWriters(below image: Int) -> Bool {
        var open = images[image].target.needs
        var seen = Set<Int>()
        while let need = open.popLast() {
            guard images[need].cacheGraph.isEmpty else { return true }
            open += images[need].target.needs.filter { seen.insert($0).inserted }
        }
        return false
    }

    // MARK: Nodes

    /// The client neither sends nor fetches snapshots.
    func movesSnapshots(_ node: Scheduler.NodeID) -> Bool { node != BuildMachine.ownNode && nodes[node] != nil }

    func hasSlots(_ node: Scheduler.NodeID) -> Bool { nodes[node]?.capacity.run ?? 0 > 0 }

    var workers: Set<Scheduler.NodeID> { Set(nodes.keys.filter(hasSlots)) }
}

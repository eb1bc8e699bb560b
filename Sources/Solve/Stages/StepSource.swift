// Defines the one interface to all places that have cached steps: the store, other nodes and remote caches.
package import Digests
package import Scheduling

/// A source lists the records that it has, and leaves the choice among them to `StepChoice`. It never throws: a failure
/// is a cache miss.
package protocol StepSource: Sendable {
    /// Lists the records under these keys that a build of `scope` may use. A source that fails has none.
    func candidates(for keys: [StageDigest], by scope: StepScope) async -> [StepCandidate]
    /// Called before a running build uses one of the source's candidates. False if its layer can't be had.
    func fetch(_ candidate: StepCandidate) async -> Bool
}

/// The default is for sources whose layers the build's `LayerFetcher` gets when something reads them.
extension StepSource {
    package func fetch(_ candidate: StepCandidate) async -> Bool { true }
}

/// A candidate is a record that one source has under one key. It is a cache hit only if it is available and not
/// outdated.
package struct StepCandidate: Hashable, Sendable {
    package enum Place: Hashable, Sendable {
        case store
        /// Another node, as a coordinator numbers it.
        case node(Scheduler.NodeID)
        /// Another node, by its name.
        case peer(String)
        case remoteCache
        /// The `--cache-from` of a node's client. Whoever writes that cache can change a record's unsigned fields, so the
        /// node uses the record for that request only.
        case client
    }

    package let key: StageDigest
    package var record: StepRecord
    package let place: Place
    /// The record was built for another partition, which this build may reuse.
    package let isReused: Bool
    /// False if the source knows of the result but can't supply it. It is no cache hit, yet it outdates older results.
    package var isAvailable = true
    /// The source has a later record under this key, and keeps this one for the steps that were built on it.
    package var isSuperseded = false

    package init(_ record: StepRecord, as key: StageDigest, at place: Place, by scope: StepScope = .owner) {
        self.key = key
        self.record = record
        self.place = place
        isReused = scope != .owner && record.statement.map { !scope.own.contains($0.partition) } == true
    }

    /// Stands for a refresh of which the store knows only the time.
    package init(refreshAt time: Int64, as key: StageDigest, isReused: Bool) {
        self.key = key
        self.isReused = isReused
        record = StepRecord(layer: nil, on: .anything, refreshedAt: time)
        place = .store
        isAvailable = false
    }
}

/// A listing joins the answers of several sources to one lookup. Their order is that of the sources, whichever answered
/// first.
package struct StepListing: Sendable {
    /// By source, in the order in which they were given.
    private var answers: [[StepCandidate]]
    private let sources: [any StepSource]

    /// Asks all sources at once, and then again for the other keys of the records that they have: a refresh under any key
    /// of a result outdates it under all.
    package init(of keys: [StageDigest], in sources: [any StepSource], by scope: StepScope) async {
        self.sources = sources
        answers = await Self.ask(sources, for: keys, by: scope)
        let others = Set(answers.joined().flatMap(\.record.keys)).subtracting(keys).sorted()
        guard !others.isEmpty else { return }
        answers = zip(answers, await Self.ask(sources, for: others, by: scope)).map { $0 + $1 }
    }

    package var candidates: [StepCandidate] { answers.flatMap(\.self) }

    /// As `StepSource.fetch`, from the first source that has the candidate and can supply it.
    package func fetch(_ candidate: StepCandidate) async -> Bool {
        for (source, answer) in zip(sources, answers) where answer.contains(candidate) {
            if await source.fetch(candidate) { return true }
        }
        return false
    }

    private static func ask(_ sources: [any StepSource], for keys: [StageDigest], by scope: StepScope) async
        -> [[StepCandidate]]
    {
        if sources.count == 1 { return [await sources[0].candidates(for: keys, by: scope)] }
        return await withTaskGroup(of: (Int, [StepCandidate]).self) { group in
            for (number, source) in sources.enumerated() {
                group.addTask { (number, await source.candidates(for: keys, by: scope)) }
            }
            var answers = [[StepCandidate]](repeating: [], count: sources.count)
            for await (number, answer) in group { answers[number] = answer }
            return answers
        }
    }
}

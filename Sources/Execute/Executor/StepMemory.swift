// Results of steps in a node's store: what builds may take of them, and who stands for them.
package import BlobStore
package import Digests
package import Stages

package struct StepMemory: Sendable {
    let store: Store
    /// Nil where no other node takes results, and the store's own word is enough.
    let witness: (any StepWitness)?
    package var remote: (any RemoteStepCache)?
    /// Nil on a host that is no node.
    package var recent: RecentSteps?

    package init(store: Store, witness: (any StepWitness)?) {
        self.store = store
        self.witness = witness
    }

    /// The same store, without notes to `remote` and `recent`.
    package var local: StepMemory { StepMemory(store: store, witness: witness) }

    /// What a build of `scope` may take.
    package func remembered(_ steps: [StageDigest], by scope: StepScope) -> [StageDigest: StatedStep] {
        var found: [StageDigest: StatedStep] = [:]
        for step in steps {
            for key in scope.keys(of: step) where found[step] == nil { found[step] = kept(key, for: scope) }
        }
        noteUse(found.keys.flatMap(scope.keys))
        // The lease comes before the check: a step whose layer was evicted is a cache miss.
        try? store.pins.leaseLayers(found.values.compactMap { $0.step.layer?.diffID })
        found = found.filter { step in hasLayer(of: step.value.step) }
        for (key, stated) in found {
            remote?.note(stated.step, as: [key], by: scope)
            recent?.note(key, of: scope.buildClass)
        }
        return found
    }

    /// A record is evicted by its own age, so it must count as used as long as its layer does.
    private func noteUse(_ keys: [StageDigest]) { store.pins.noteUse(keys.map { ItemName(.step, $0.hex) }) }

    private func kept(_ key: StageDigest, for scope: StepScope) -> StatedStep? {
        store.steps.read(key).flatMap { StatedStep(record: $0) }
            .flatMap { hasLayer(of: $0.step) && isBelieved($0, by: scope) ? $0 : nil }
    }

    // On a node of a mesh a result without a statement is from before there were any: it may have come from anybody, and
    // is neither given nor taken. A host that builds for itself trusts its own disk.
    private func isBelieved(_ stated: StatedStep, by scope: StepScope) -> Bool {
        guard let witness else { return true }
        guard let statement = stated.statement, scope.buildClasses.contains(statement.buildClass) else { return false }
        return witness.stillBelieves(statement)
    }

    private func hasLayer(of step: RememberedStep) -> Bool {
        step.layer.map { store.layers.contains($0.diffID) } ?? true
    }

    /// This node's word for what it made for a build of `scope`; nil where nobody asks for it.
    func statement(of step: RememberedStep, as digest: StageDigest, by scope: StepScope) -> StepStatement? {
        witness?.statement(of: step, as: digest, for: scope.buildClass)
    }

    /// Whether this node itself stands for the result, and for the class of `scope`.
    func isOwn(_ stated: StatedStep, as digest: StageDigest, by scope: StepScope) -> Bool {
        guard witness != nil else { return true }
        guard let theirs = stated.statement, let own = statement(of: stated.step, as: digest, by: scope) else {
            return false
        }
        return theirs.certificate == own.certificate && theirs.buildClass == own.buildClass
    }

    /// Keeps a result that this node stands for under each of `keys`.
    func keep(_ step: RememberedStep, as keys: [StageDigest], by scope: StepScope) throws {
        noteUse(keys)
        for key in keys {
            try remember(StatedStep(step, statement(of: step, as: key, by: scope)), as: key, by: scope)
        }
        remote?.note(step, as: keys, by: scope)
    }

    /// Keeps what this node or another made for a build of `scope`, and whose layer is here.
    package func remember(_ stated: StatedStep, as digest: StageDigest, by scope: StepScope) throws {
        try store.steps.write(scope.key(of: digest), stated.record)
        recent?.note(digest, of: scope.buildClass)
    }
}

// Names the stages of one image, and keeps which of them can be settled: each edge is looked at once.
import Digests
import Stages

extension ImageState {
    /// Names all that can be named, from the start: also after a stage that was chosen is not there.
    mutating func nameStages() {
        namer = DigestMachine()
        ready = []
        postponed = []
        for number in states.indices where !states[number].isSettled {
            let open = stages[number].inputs.count { input in
                stages[input.number].publicity == .published && !states[input.number].isSettled
            }
            states[number].waits = 1 + open
        }
        var events: [DigestMachine.Event] = []
        for (number, stage) in stages.enumerated() {
            if case .base(let base) = stage.work {
                events.append(.resolved(index(number), manifest: base.manifestDigest))
            } else {
                events.append(.added(index(number), stage.rule))
            }
            if let name = states[number].imageName { events.append(.chosen(index(number), imageName: name)) }
        }
        note(namer.step(events))
    }

    /// The stage's name in the repo is known: others may be named by it.
    mutating func chosen(_ number: Int, imageName: String) {
        states[number].imageName = imageName
        note(namer.step(.chosen(index(number), imageName: imageName)))
    }

    private mutating func note(_ effects: [DigestMachine.Effect]) {
        for case .named(let stage, let digest) in effects {
            states[stage.number].digest = digest
            release(stage.number)
        }
    }

    mutating func settle(_ number: Int, _ fate: StageState.Resolution) {
        states[number].fate = fate
        for following in followings[number] { release(following) }
    }

    /// Steps are not settled one by one, but with the stage that collects them.
    private mutating func release(_ number: Int) {
        guard !states[number].isSettled, stages[number].publicity == .published else { return }
        states[number].waits -= 1
        if states[number].waits == 0 { ready.append(number) }
    }

    /// The stages to settle next; those that were postponed come back when nothing is pending.
    mutating func takeReady() -> [Int] {
        defer { ready = [] }
        guard ready.isEmpty, pending == 0 else { return ready }
        defer { postponed = [] }
        return postponed
    }

    /// A tentative choice is taken back: neither the stage nor what was chosen on top of it is settled any more.
    mutating func reset(_ number: Int) {
        var open = [number]
        while let number = open.popLast() {
            guard states[number].isSettled else { continue }
            if states[number].awaitedID != nil { pending -= 1 }
            let bypassesCache = states[number].bypassesCache
            states[number] = StageState(stages[number])
            states[number].bypassesCache = bypassesCache
            open += followings[number]
        }
    }

    private func index(_ number: Int) -> StageIndex { StageIndex(image: self.number, number: number) }
}

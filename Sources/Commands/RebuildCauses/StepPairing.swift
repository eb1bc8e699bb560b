// Finds for each step the one that it was in an earlier build, after instructions came, went or were edited.

import MeshProtocol

enum StepPairing {
    private struct Trait: Hashable {
        let hashes: [UInt64]
        var parent: Int?
    }

    /// For each of `steps`, an index of `old`, or nil for a new step.
    static func partners(of steps: [ImageFingerprint.Step], in old: [ImageFingerprint.Step]) -> [Int?] {
        var partners = [Int?](repeating: nil, count: steps.count)
        func pair(by trait: (ImageFingerprint.Step, _ oldParent: Int?) -> Trait) {
            let taken = Set(partners)
            var free = Dictionary(grouping: old.indices.reversed().filter { !taken.contains($0) }) {
                trait(old[$0], old[$0].parent)
            }
            for (number, step) in steps.enumerated() where partners[number] == nil {
                // No old step stands on a new one.
                let parent = step.parent.map { partners[$0] ?? -1 }
                partners[number] = free[trait(step, parent)]?.popLast()
            }
        }
        pair { step, _ in Trait(hashes: [step.scope, step.key]) }
        pair { step, _ in Trait(hashes: [step.scope, step.text]) }
        // A Dockerfile stage was renamed.
        pair { step, parent in Trait(hashes: [step.text], parent: parent) }
        // The instruction was edited.
        pair { step, parent in Trait(hashes: [step.scope, step.keyword], parent: parent) }
        return partners
    }
}

// What must hold of a build that says that all is done: every name is computed again from what was chosen.
import Digests
import Reports
import Solver
import Stages

extension SimulatedProject {
    func check(_ outcome: BuildOutcome) {
        let images = drawn.images
        guard outcome.missing.isEmpty else { return }
        let records = outcome.records.flatMap { $0.platforms.isEmpty ? [$0] : $0.platforms }
        guard records.map(\.name) == images.map({ $0.platformOf ?? $0.name }) else {
            return world.require(false, "the images \(records.map(\.name)) are done, and all were asked for")
        }
        for (number, image) in images.enumerated() {
            let record = records[number]
            world.require(record.facts == record.stages.last?.facts, "\(image.name) is not its last stage")
            for stage in record.stages { checkRecord(of: stage.facts.id, in: image) }
            checkAncestry(of: record, image)
            let arguments = image.arguments(from: image.needs.map { records[$0.image].facts })
            if image.isStaged {
                check(record, image.lowered(image: number, arguments: arguments), number)
            } else {
                var namer = DigestMachine()
                let named = namer.step(.added(StageIndex(image: number, number: 0), image.rule(arguments)))
                world.require(
                    digests(named) == [record.facts.id.digest], "\(image.name) has another digest than its inputs")
            }
        }
    }

    /// Its git stages record ancestors of its head, and no layer below any stage was made at another commit.
    private func checkAncestry(of record: ImageRecord, _ image: DrawnImage) {
        guard let head = image.head else { return }
        let numbers = image.isStaged ? image.stages.indices.filter { image.stages[$0].work != .base } : [0]
        for (number, id) in zip(numbers, record.stages.map(\.facts.id)) {
            world.require(
                !image.hasGit(number) || Branches.allows(world.labels(of: id), at: head),
                "\(builder): \(image.name) has \(id), which records no ancestor of \(head.id)")
            for commit in world.commits(in: id) where !Branches.isAncestor(commit, of: head.historyID) {
                world.require(false, "\(builder): \(image.name) is built at \(head.id) and has files of \(commit)")
            }
        }
    }

    /// Never stale: the stage has the record of today's inputs, or none and no commit that had other inputs.
    private func checkRecord(of id: StageID, in image: DrawnImage) {
        guard let inputs = image.inputHash(isExpanded: true) else { return }
        let labels = world.labels(of: id)
        if let record = InputRecord(labels: labels, of: id.digest) {
            world.require(record.inputs == inputs, "\(image.name) has \(id), which was built from other inputs")
        } else if let commit = labels[StageLabel.commitName] {
            world.require(commit == image.commit, "\(image.name) has \(id), which was built at \(commit)")
        }
    }

    /// Each stage has the digest that follows from what was chosen below it, and is not older than its parent.
    private func check(_ record: ImageRecord, _ lowered: LoweredImage, _ number: Int) {
        let published = lowered.stages.indices.filter { lowered.stages[$0].publicity == .published }
        guard published.count == record.stages.count else {
            return world.require(false, "\(record.name) has \(record.stages.count) of \(published.count) stages")
        }
        var namer = DigestMachine()
        var ids: [StageIndex: StageID] = [:]
        for (stage, facts) in zip(published, record.stages.map(\.facts)) {
            let index = StageIndex(image: number, number: stage)
            let named = digests(namer.step(.added(index, lowered.stages[stage].rule)))
            world.require(
                named == [facts.id.digest], "\(lowered.stages[stage].title) has another digest than its inputs")
            _ = namer.step(.chosen(index, imageName: facts.name))
            ids[index] = facts.id
            guard let parent = lowered.stages[stage].parent.flatMap({ ids[$0] }) else { continue }
            world.require(
                parent.timestamp <= facts.id.timestamp, "\(lowered.stages[stage].title) is older than its parent")
        }
    }

    private func digests(_ effects: [DigestMachine.Effect]) -> [StageDigest] {
        effects.map { effect in
            switch effect {
            case .named(_, let digest): digest
            }
        }
    }
}

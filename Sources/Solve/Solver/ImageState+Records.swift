// The records of an image's stages, for the build report.
import Images
import Reports
import Stages

extension ImageState {
    /// A stage that was built and published, with the steps that it collects.
    func record(of number: Int, _ outcome: PublishOutcome) -> StageRecord {
        let steps = zip(stages, states).lazy.filter { $0.0.publicity == .step }.map(\.1)
        let made = stages[number].collectsSteps ? Array(steps) : [states[number]]
        let results = made.compactMap(\.result)
        let nodes = outcome.isAdopted ? [] : Set(made.compactMap(\.node)).subtracting([""])
        return StageRecord(
            name: stages[number].title.keyword, facts: outcome.published.facts,
            pulledFrom: results.lazy.compactMap(\.pulledFrom).first ?? outcome.pulledFrom,
            isRebuilt: !outcome.isAdopted, nodes: nodes.sorted(),
            duration: results.reduce(outcome.duration) { $0 + $1.duration })
    }

    /// The image itself, without the stages of the `inner` images.
    func record(as published: PublishedStage, in repo: String, beside inner: [ImageRecord], _ duration: Duration)
        -> ImageRecord
    {
        let stages = inner.isEmpty ? states.compactMap(\.record) : records(of: target.name)
        return ImageRecord(
            name: target.name, configType: target.configType, repo: repo, facts: published.facts,
            platform: target.platform.description, isFinal: target.isFinal,
            isRebuilt: stages.contains(where: \.isRebuilt), duration: duration, stages: stages,
            showsPlatform: target.showsPlatform)
    }

    /// The images inside an image, which werf keeps and reports like any other.
    func internalRecords(in repo: String) -> [ImageRecord] {
        internalImages.filter { $0.level > 0 }.compactMap { inner in
            let stages = records(of: inner.name)
            guard let facts = states[inner.last.number].record?.facts else { return nil }
            return ImageRecord(
                name: inner.name, configType: .unknown, repo: repo, facts: facts,
                platform: target.platform.description, isFinal: false,
                isRebuilt: stages.contains(where: \.isRebuilt),
                duration: stages.reduce(.zero) { $0 + $1.duration }, stages: stages,
                showsPlatform: target.showsPlatform)
        }
    }

    func records(of name: String) -> [StageRecord] {
        let label = target.label(of: name)
        return zip(stages, states).compactMap { $0.title.image == label ? $1.record : nil }
    }
}

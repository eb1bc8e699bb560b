// The `imageSpec` stage of an image, with its labels and its selection rule.
import Digests
import Projects
import Reports
import Solver
import Stages

extension SpecPlan {
    /// - Parameter chosen: what stands for `below` in the repo.
    func stage(on below: Stage, at index: StageIndex, chosen: PublishedStage, changes: [ConfigChange]) -> Stage {
        let title = StageTitle(
            image: below.title.image, name: Self.stageName, text: Self.stageName, place: spec.location.description)
        var rule = rule(on: index, platform: below.rule.platform)
        rule.previousCommits = below.commits(chosen: chosen.labels)
        var stage = Stage(
            title: title, publicity: .published, parent: index, work: .config, changes: changes, rule: rule)
        stage.labels = [StageLabel.contentDigestName: .contentDigest, StageLabel.parentName: .parentID]
        // They are set after the changes, so one that the spec removes or sets is left out.
        for name in [StageLabel.projectName, StageLabel.versionName] where !removesLabel(name) && labels[name] == nil {
            stage.labels[name] = below.labels[name]
        }
        if !chosen.facts.commit.isEmpty { stage.labels[StageLabel.commitName] = .text(chosen.facts.commit) }
        // Not `below.selection`, which differs between a build that expanded that stage and one that did not.
        let record = InputRecord(labels: chosen.labels, of: chosen.id.digest)
        stage.selection = Selection(
            inputs: inputs(below: record?.inputs.description ?? chosen.id.description), base: record?.base)
        return stage
    }
}

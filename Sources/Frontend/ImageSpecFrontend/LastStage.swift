// The stage that ends an image with `imageSpec` or `compression`, with its labels and its selection rule.
import Digests
import Images
import Projects
import Reports
import Solver
import Stages

/// One stage applies both keys. It has no layer of its own, so a change of either runs no step.
struct LastStage: Sendable {
    let plan: SpecPlan?
    let compression: ImageCompression?
    private let location: ConfigLocation

    /// Nil for an image that needs no such stage.
    init?(plan: SpecPlan?, of image: ProjectImage) {
        guard plan != nil || image.compression != nil else { return nil }
        self.plan = plan
        compression = image.compression
        location = plan?.spec.location ?? image.location
    }

    var name: String { plan == nil ? "compression" : "imageSpec" }

    /// The form of the stages below this one.
    var formBelow: StageForm {
        var form = StageForm()
        form.format = compression?.format
        form.level = compression?.level
        return form
    }

    /// As in werf, the digest has the format and not the level.
    ///
    /// - Parameter platform: as the rule of the stage below has it.
    func rule(on below: StageIndex, platform: String?) -> DigestRule {
        let format = compression.map { [DigestRuleInput.labelled("compression", "\($0.format)")] } ?? []
        return DigestRule(
            platform: platform, keyword: name, inputs: (plan?.spec.digestInputs ?? []) + format, previous: below)
    }

    /// - Parameter chosen: what stands for `below` in the repo.
    func stage(on below: Stage, at index: StageIndex, chosen: PublishedStage, changes: [ConfigChange]) -> Stage {
        let title = StageTitle(image: below.title.image, name: name, text: name, place: location.description)
        var rule = rule(on: index, platform: below.rule.platform)
        rule.previousCommits = below.commits(chosen: chosen.labels)
        var stage = Stage(
            title: title, publicity: .published, parent: index, work: .config, changes: changes, rule: rule)
        stage.form = formBelow
        stage.form.convertsLayers = compression != nil
        stage.form.annotations = plan?.spec.annotations ?? [:]
        stage.labels = [StageLabel.contentDigestName: .contentDigest, StageLabel.parentName: .parentID]
        // They are set after the changes, so one that the spec removes or sets is left out.
        for name in [StageLabel.projectName, StageLabel.versionName]
        where plan?.removesLabel(name) != true && plan?.labels[name] == nil {
            stage.labels[name] = below.labels[name]
        }
        if !chosen.facts.commit.isEmpty { stage.labels[StageLabel.commitName] = .text(chosen.facts.commit) }
        // Not `below.selection`, which differs between a build that expanded that stage and one that did not.
        let record = InputRecord(labels: chosen.labels, of: chosen.id.digest)
        let inputs = record?.inputs.description ?? chosen.id.description
        stage.selection = Selection(
            inputs: plan?.inputs(below: inputs) ?? BlobDigest(of: Array(inputs.utf8)), base: record?.base)
        return stage
    }
}

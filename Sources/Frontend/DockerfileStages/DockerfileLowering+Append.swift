// Made instructions become stages: with a title, a place in the chain and a rule for the name.
import Dockerfiles
import Images
import Projects
import Stages

extension DockerfileLowering {
    /// What an instruction comes to: work on files, changes of the configuration, or both.
    struct Built {
        var work: StageWork = .config
        var sources: [StageIndex] = []
        var changes: [ConfigChange] = []
        var history: String
        var isRevised = false
    }

    mutating func append(
        _ made: Built, _ located: LocatedInstruction, _ names: [DigestRuleInput], _ walk: inout Walk
    ) throws {
        let keyword = located.writtenKeyword
        let isStaged = recipe.image.staged
        let origins = self.origins(made, walk)
        let rule = isStaged ? stagedRule(keyword, names, walk) : try stepRule(made.work, origins, located.location)
        var stage = Stage(
            title: title(walk, keyword.uppercased(), located.original, located.location),
            publicity: isStaged ? .published : .step, parent: walk.last, sources: made.sources, work: made.work,
            changes: walk.takePending() + made.changes, history: made.history, rule: rule, origins: origins)
        stage.selection.isRevised = made.isRevised
        put(stage, &walk)
        if made.work.needsNothingBelow, !isStaged, let last = walk.last { independent.insert(last) }
    }

    mutating func put(_ stage: Stage, _ walk: inout Walk) {
        var stage = stage
        stage.title = titles.add(stage.title)
        stage.ignoresCache = recipe.noCache.covers(recipe.dockerfile.stages[walk.index])
        let index = append(stage)
        walk.last = index
        walk.previous = index
        walk.hasStages = true
    }

    func title(_ walk: Walk, _ keyword: String, _ text: String, _ location: SourceLocation) -> StageTitle {
        StageTitle(
            image: walk.image, name: keyword + String(max(1, walk.instructionCount)), text: text,
            place: location.description, position: walk.steps.position)
    }

    private func stagedRule(_ keyword: String, _ inputs: [DigestRuleInput], _ walk: Walk) -> DigestRule {
        let isFirst = walk.previous == nil
        return DigestRule(
            platform: recipe.platformInDigests, keyword: keyword, inputs: inputs, previous: walk.previous,
            base: isFirst ? walk.base : nil)
    }

    /// A stage of a staged image has content keys only, whose layers the executor fills in. Keys have the platform of the
    /// Dockerfile stage, so that the targets of a cross build share its steps.
    func origins(_ made: Built, _ walk: Walk) -> StepOrigins {
        let platform = walk.platform.programs.nameInDigests
        let salt = StepOrigins.salt(cacheVersion: recipe.image.cacheVersion)
        guard !recipe.image.staged else { return StepOrigins(platform: platform, below: [], sources: [:], salt: salt) }
        return StepOrigins(
            platform: platform, below: made.work.needsNothingBelow ? [] : contentWords(walk.last),
            sources: Dictionary(made.sources.map { ($0, contentWords($0)) }) { first, _ in first }, salt: salt)
    }

    func stepRule(_ work: StageWork, _ origins: StepOrigins, _ location: SourceLocation) throws -> DigestRule {
        try placed(location.description) {
            try StepDigests.rule(of: work, origins) { key in
                switch key {
                case .sources(let patterns): try names.contentName(patterns: patterns)
                case .directory(let name, let patterns): try names.contentName(directory: name, patterns: patterns)
                case .git(let id): repositoryNames[id] ?? ""
                // A step's key has the address and the content's digest in their place.
                case .download: ""
                }
            }
        }
    }
}

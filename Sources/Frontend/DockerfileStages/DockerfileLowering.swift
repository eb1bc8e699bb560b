// Turns the Dockerfile of one image into stages: the arrow from text to graph.
package import Digests
import Dockerfiles
import Images
import Projects
package import Stages

/// Walks the Dockerfile stages that the target needs, in order, and makes a stage of every instruction.
package struct DockerfileLowering {
    let recipe: ImageRecipe
    let references: StageReferences
    let globals: GlobalArguments
    let builtIns: BuiltInArguments
    let names: any ContextDigests
    /// Images of registries by the name that the Dockerfile has for them.
    let bases: [BaseName: BaseImage]
    /// What addresses of files hold now.
    let remotes: [String: BlobDigest]
    /// Addresses that are not among them, and the steps that need them.
    var unknownRemotes: [RemoteUse] = []
    var repositories: [RepositoryUse] = []
    /// The names of their files, by `RepositorySource.id`.
    var repositoryNames: [BlobDigest: String] = [:]
    let imageNumber: Int

    /// werf's own table of them, for the names of staged images.
    let stagedGlobals: [String: String]

    private(set) var stages: [Stage] = []
    /// For each stage, the nearest one at or below it that changes files or is a base.
    private var contents: [StageIndex?] = []
    /// Linked copies: their digests say nothing of what is below them.
    var independent: Set<StageIndex> = []
    /// What each finished Dockerfile stage came to.
    var finished: [Int: FinishedStage] = [:]
    var baseStages: [BaseName: StageIndex] = [:]
    var titles = DistinctTitles()

    struct FinishedStage {
        let platform: StagePlatform
        /// Nil for a stage that is nothing but scratch.
        let last: StageIndex?
        let scope: InstructionScope
        /// Changes that no stage bears yet.
        let pending: [ConfigChange]
    }

    init(
        _ recipe: ImageRecipe, bases: [BaseName: BaseImage], remotes: [String: BlobDigest] = [:],
        names: any ContextDigests, imageNumber: Int
    ) throws(StagingError) {
        self.recipe = recipe
        self.bases = bases
        self.remotes = remotes
        self.names = names
        self.imageNumber = imageNumber
        globals = try GlobalArguments(recipe)
        builtIns = try BuiltInArguments(recipe, globals)
        stagedGlobals = recipe.image.staged ? StagedScope.globals(recipe) : [:]
        references = try StageReferences(recipe, arguments: globals)
    }

    /// The registry images that are needed and not among `known`. Asked again with more known ones, it may name more:
    /// a base's ONBUILD triggers can refer to images, too.
    package static func missingBases(_ recipe: ImageRecipe, known: [BaseName: BaseImage]) throws -> [BaseName] {
        let lowering = try DockerfileLowering(recipe, bases: known, names: NoContextDigests(), imageNumber: 0)
        var missing = Set([ScanSteps(recipe)?.base].compactMap(\.self))
        for index in try lowering.needed() {
            if let name = try lowering.baseName(of: index) { missing.insert(name) }
            for use in SourceUse.all(of: try lowering.instructions(of: index)) {
                if case .image(let name) = lowering.references.source(use) { missing.insert(name) }
            }
        }
        return missing.filter { known[$0] == nil }.sorted {
            ($0.name, $0.platform ?? recipe.platform) < ($1.name, $1.platform ?? recipe.platform)
        }
    }

    /// The stages of the image. `bases` holds everything that `missingBases` named, `remotes` what is known of the files
    /// that ADD fetches: where the result has `unknownRemotes`, its steps are not named yet. Nor are they where
    /// `repositoryNames` lacks one of its `repositories`.
    package static func lower(
        _ recipe: ImageRecipe, bases: [BaseName: BaseImage], remotes: [String: BlobDigest] = [:],
        repositoryNames: [BlobDigest: String] = [:], names: any ContextDigests, imageNumber: Int
    ) throws -> LoweredImage {
        var lowering = try DockerfileLowering(
            recipe, bases: bases, remotes: remotes, names: names, imageNumber: imageNumber)
        lowering.repositoryNames = repositoryNames
        let needed = try lowering.needed()
        for index in needed { try lowering.lower(stage: index) }
        let moving = lowering.movingRepositories
        if recipe.image.staged { try StagedRecords.fill(&lowering.stages, recipe, names: names, repositories: moving) }
        let scan = try ScanSteps(recipe)?.append(to: &lowering)
        var lowered = try lowering.result(needed)
        lowered.repositories = lowering.repositories
        lowered.remoteContents = lowering.stages.flatMap { $0.work.remoteContents(moving) }
        lowered.scan = scan
        return lowered
    }

    /// The names of the files of the repositories that are not pinned, by `RepositorySource.id`.
    private var movingRepositories: [BlobDigest: String] {
        let ids = repositories.map(\.source).filter { !$0.isPinned }.map(\.id)
        return Dictionary(ids.map { ($0, repositoryNames[$0] ?? "") }) { first, _ in first }
    }

    /// The stages as they would be with every secret and SSH agent, to learn what they read. Their names mean nothing.
    package static func survey(_ recipe: ImageRecipe, bases: [BaseName: BaseImage]) throws -> LoweredImage {
        var recipe = recipe
        recipe.assumesCredentials = true
        return try lower(recipe, bases: bases, names: NoContextDigests(), imageNumber: 0)
    }

    /// Dockerfile stages that the target needs, itself included, in the order of the file.
    func needed() throws(StagingError) -> [Int] {
        var needed: Set<Int> = []
        var open = recipe.needsAllStages ? Array(recipe.dockerfile.stages.indices) : [references.target]
        while let index = open.popLast() {
            guard needed.insert(index).inserted else { continue }
            try references.checkBase(of: index)
            if case .stage(let base) = references.bases[index] { open.append(base) }
            for use in SourceUse.all(of: try instructions(of: index)) {
                try references.check(use, in: index)
                if case .stage(let source) = references.source(use), references.directory(use) == nil {
                    open.append(source)
                }
            }
        }
        return needed.sorted()
    }

    /// What is done in the stage: the triggers that its base leaves it, and its own instructions.
    func instructions(of index: Int) throws(StagingError) -> [LocatedInstruction] {
        try triggers(of: index)
            + (references.replaced.contains(index) ? [] : recipe.dockerfile.stages[index].instructions)
    }

    /// The stage that stands for a registry's image, made at its first use.
    mutating func baseStage(named key: BaseName, place: SourceLocation, position: String = "") throws(StagingError)
        -> StageIndex
    {
        if let index = baseStages[key] { return index }
        let name = key.name
        guard let base = bases[key] else {
            throw StagingError(place: place.description, reason: "the image \(name) was not resolved")
        }
        let title = StageTitle(
            image: recipe.image.name, name: "FROM", text: "FROM \(name)", place: place.description, position: position)
        let rule = DigestRule(platform: (key.platform ?? recipe.platform).nameInDigests, keyword: "FROM", inputs: [])
        let index = append(
            Stage(title: title, publicity: .base, parent: nil, work: .base(base), rule: rule))
        baseStages[key] = index
        return index
    }

    /// A stage has a kilobyte, which an array would copy whenever it grows.
    mutating func reserveStages(_ count: Int) {
        if stages.count < count { stages.reserveCapacity(stages.count + count) }
    }

    mutating func append(_ stage: Stage) -> StageIndex {
        let index = StageIndex(image: imageNumber, number: stages.count)
        stages.append(stage)
        contents.append(stage.work.changesFiles || stage.publicity == .base ? index : below(stage.parent))
        return index
    }

    /// The nearest stage at or below `index` that changes files or is a base; nil above nothing.
    func below(_ index: StageIndex?) -> StageIndex? {
        index.flatMap { contents[$0.number] }
    }

    /// The digests that together name the files of `index`: that of a linked copy says nothing of what is below it. A
    /// base counts by its layers: its manifest differs with each publication, and its config reaches a step in the work.
    func contentWords(_ index: StageIndex?) -> [DigestWord] {
        var words: [DigestWord] = []
        var current = below(index)
        while let stage = current {
            if case .base(let base) = stages[stage.number].work {
                return words + [StepOrigins.word(for: .chain(base.config.diffIDs))]
            }
            words.append(.digest(stage))
            guard independent.contains(stage) else { return words }
            current = below(stages[stage.number].parent)
        }
        return words + [.text(StepOrigins.scratch)]
    }

    private func result(_ needed: [Int]) throws(StagingError) -> LoweredImage {
        guard let last = finished[references.target]?.last else {
            throw StagingError(
                place: recipe.dockerfile.stages[references.target].location.description,
                reason: "the image would be empty: its stage has no instruction that adds anything")
        }
        if let mismatch = finished[references.target]?.platform.mismatch { throw mismatch }
        guard recipe.image.staged else {
            return LoweredImage(stages: stages, last: last, unknownRemotes: unknownRemotes)
        }
        let levels = try levels(needed)
        let images = needed.compactMap { index in
            finished[index]?.last.map {
                InternalImage(name: imageName(of: index), last: $0, level: levels[index] ?? 0)
            }
        }
        return LoweredImage(stages: stages, last: last, internalImages: images, unknownRemotes: unknownRemotes)
    }

    /// How far each Dockerfile stage stands before the target: the longest way, as werf's sets have it.
    func levels(_ needed: [Int]) throws(StagingError) -> [Int: Int] {
        var levels: [Int: Int] = [references.target: 0]
        for index in needed.reversed() {
            let level = levels[index] ?? 0
            let uses = SourceUse.all(of: try instructions(of: index))
            let sources = uses.map { references.source($0) } + [references.bases[index]]
            for case .stage(let source) in sources { levels[source] = max(levels[source] ?? 0, level + 1) }
        }
        return levels
    }

    /// The name under which a Dockerfile stage of a staged image is shown.
    func imageName(of index: Int) -> String {
        recipe.image.staged ? partName(of: index) : recipe.image.name
    }

    func partName(of index: Int) -> String {
        index == references.target ? recipe.image.name : recipe.imageName(ofStage: index)
    }
}

/// Stands in where no name of a file is asked for.
struct NoContextDigests: ContextDigests {
    func unstagedChecksum(sources: [String]) -> String { "" }
    func stagedChecksum(globs: [String]) -> String { "" }
    func stagedChecksum(paths: [String]) -> String { "" }
    func contentName(patterns: [String]) -> String { "" }
    func contentName(directory: String, patterns: [String]) -> String { "" }
}

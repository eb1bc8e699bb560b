// From what was seen of an image to what is said of it.
import BuildDriver
import CommandSupport
import Digests
import Projects
import Reports
import Solver
import Stages

extension PreviewedImage {
    func explained(repo: String, others: [PreviewedImage]) -> ExplainedImage {
        var explained = ExplainedImage(
            image: image.displayName, dockerfile: dockerfilePath, isStaged: image.isStaged,
            dependsOn: image.needs.reduce(into: []) { if !$0.contains($1) { $0.append($1) } },
            state: .build)
        explained.platform = platform
        explained.target = image.dockerfile?.target
        explained.isStapel = image.stapel == nil ? nil : true
        explained.sameAs = sameAs
        explained.digest = digest?.hex
        switch state {
        case .waits(let names):
            explained.state = .waits
            explained.waitsFor = names
            return explained
        case .found(let id):
            explained.state = .reused
            explained.published = repo + ":" + id.description
        case .missing: explained.state = sameAs == nil ? .build : .same
        }
        explained.stages = stages(repo: repo, others: others)
        return explained
    }

    var digest: StageDigest? { solved.stages.indices.last.flatMap(solved.digest) }

    /// A sentence for each source that a build would not find.
    var missingSourceErrors: [String] {
        missingSources.sorted { $0.key < $1.key }.flatMap { number, sources in
            let place = solved.stages[number].title.place
            return sources.map { "\(place): \(titles[number]): \"\($0)\" not found in the build context" }
        } + (ignoredSourceHint.map { [$0] } ?? [])
    }

    /// Nil for a stage that is reused.
    func changedFiles(_ number: Int) -> [ExplainedFiles]? {
        if case .reused = fates[number] { return nil }
        let files = solved.stages[number].changedFiles.map {
            ExplainedFiles(
                to: $0.destination, since: $0.isSinceLastBuild ? .lastBuild : .stageBelow, commit: $0.commit,
                paths: $0.paths)
        }
        return files.isEmpty ? nil : files
    }

    func otherCommits(_ number: Int) -> [String]? {
        let commits = solved.foreignCommits(number)
        return commits.isEmpty ? nil : commits
    }

    var dockerfilePath: String { image.dockerfile?.dockerfilePath ?? "" }

    /// The `dockerfile` stage comes first.
    private func stages(repo: String, others: [PreviewedImage]) -> [ExplainedStage] {
        solved.stages.indices.map { explained($0, repo: repo, others: others) }.sorted { $0.number < $1.number }
    }

    /// The `dockerfile` stage is shown as 0, and the others are counted from 1.
    private func shown(_ number: Int) -> Int {
        guard let whole, number >= whole else { return number + 1 }
        return number == whole ? 0 : number
    }

    private func explained(_ number: Int, repo: String, others: [PreviewedImage]) -> ExplainedStage {
        let stage = solved.stages[number]
        let isWhole = solved.stages[number].collectsSteps
        var explained = ExplainedStage(
            number: shown(number), stage: titles[number], text: isWhole ? dockerfilePath : stage.title.text,
            place: stage.title.place, work: Self.work(stage.work),
            parent: isWhole ? nil : stage.parent.map { shown($0.number) },
            sources: stage.sources.map { shown($0.number) })
        explained.digest = solved.digest(number)?.hex
        explained.inputs = solved.inputs(number)?.inputs.map { ExplainedInput(label: $0.label, words: $0.words) }
        explained.waitsFor = solved.waitsFor(number).map { titles[$0] }
        explained.missingSources = missingSources[number]
        explained.changedFiles = changedFiles(number)
        explained.otherCommits = otherCommits(number)
        // The image's state says what becomes of it as a whole, and of its steps when nothing of them is built.
        guard !isWhole, sameAs == nil, solved.published == nil else { return explained }
        switch fates[number] {
        case .base: explained.fate = .base
        case .reused(let id):
            explained.fate = .reused
            explained.found = repo + ":" + id.description
        case .remembered: explained.fate = .remembered
        case .run: explained.fate = .run
        case .config: explained.fate = .config
        case .same(let index):
            explained.fate = .same
            explained.found = others[index.image].titles[index.number]
        case .unneeded: explained.fate = .unneeded
        case .unnamed: explained.fate = .unnamed
        }
        return explained
    }

    private static func work(_ work: StageWork) -> ExplainedStage.Work {
        switch work {
        case .base: .base
        case .run: .run
        case .copy: .copy
        case .stapel(let stapel): stapel.commands == nil ? .copy : .run
        case .makeDirectory: .makeDirectory
        case .config: .config
        case .collect: .image
        }
    }
}

extension [PreviewedImage] {
    /// Fails as a build of the images would.
    func requireSources(_ mask: SecretMask) throws {
        let errors = flatMap(\.missingSourceErrors)
        guard !errors.isEmpty else { return }
        let advice = "Check that the path is relative to the context, committed, and not excluded by an ignore file."
        throw UsageError(mask.masked((errors + [advice]).joined(separator: "\n")))
    }
}

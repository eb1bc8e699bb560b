// Drawn images as lowering makes them of Dockerfiles: the rules of names are those of `Stages`.
import Digests
import Images
package import Stages

extension DrawnImage {
    /// The rule of the whole image; arguments count as they are given.
    package func rule(_ arguments: [String: String]) -> DigestRule {
        let texts = stages.map { "\($0.keyword) \($0.text)" } + words(arguments)
        return DigestRule(
            platform: platform.nameInDigests, keyword: "dockerfile", inputs: [.labelled("Dockerfile", texts)])
    }

    /// - Parameter base: in place of the first stage's image.
    package func lowered(image: Int, arguments: [String: String], base: BaseImage? = nil) -> LoweredImage {
        let lowered = stages.indices.map { stage($0, of: image, $0 < firstNamedStage ? [:] : arguments, base) }
        let last = StageIndex(image: image, number: stages.count - 1)
        let images = inner.map {
            InternalImage(name: $0.name, last: StageIndex(image: image, number: $0.last), level: 1)
        }
        let own = images.isEmpty ? [] : [InternalImage(name: name, last: last, level: 0)]
        return LoweredImage(stages: lowered, last: last, internalImages: images + own)
    }

    private func words(_ arguments: [String: String]) -> [String] {
        arguments.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
    }

    private func stage(_ number: Int, of image: Int, _ arguments: [String: String], _ base: BaseImage?) -> Stage {
        let drawn = stages[number]
        func index(_ number: Int) -> StageIndex { StageIndex(image: image, number: number) }
        let text = ([drawn.text] + words(arguments)).joined(separator: " ")
        let title = StageTitle(
            image: self.title(of: number), name: "\(drawn.keyword)\(number)", text: drawn.text,
            place: "Dockerfile:\(number + 1)")
        if drawn.work == .base {
            let rule = DigestRule(platform: platform.nameInDigests, keyword: "FROM", inputs: [])
            let image = (number == 0 ? base : nil) ?? Self.baseImage(drawn.text)
            return Stage(title: title, publicity: .base, parent: nil, work: .base(image), rule: rule)
        }
        var source: StageIndex?
        if case .copy(let from?, _) = drawn.work { source = index(from) }
        // The hidden input changes the work and with it the keys of steps, and is in none of werf's digests.
        var workText = hiddenInput.map { text + " " + $0 } ?? text
        if drawn.hasGit, let head { workText += " \(Self.commitMark)\(head.historyID)" }
        let work = work(drawn, source, workText)
        let origins = isStaged ? nil : origins(number, work, source, base, index)
        return Stage(
            title: title, publicity: isStaged ? .published : .step, parent: parent(number).map(index),
            sources: source.map { [$0] } ?? [], work: work,
            changes: drawn.work == .config ? [.environment(name: drawn.text, value: text)] : [],
            history: "\(drawn.keyword) \(drawn.text)",
            rule: origins.map { stepRule(work, $0) } ?? stagedRule(number, text, source, index), origins: origins)
    }

    private static let secret = RunMount.secret(
        id: "key", target: "/key", environment: nil, required: true, mode: 0o400, uid: 0, gid: 0)

    private static func caches(_ id: String?) -> [RunMount] {
        guard let id else { return [] }
        return [
            .cache(
                id: id, from: nil, source: "/", target: "/cache", sharing: .shared, readOnly: false, mode: nil,
                uid: nil, gid: nil)
        ]
    }

    private func work(_ drawn: DrawnStage, _ source: StageIndex?, _ text: String) -> StageWork {
        switch drawn.work {
        case .base, .config: .config
        case .run:
            .run(
                RunWork(
                    arguments: [text], environment: [], workingDirectory: "/", user: "",
                    mounts: (drawn.hasSecret ? [Self.secret] : []) + Self.caches(drawn.cache), network: .none,
                    hosts: [], script: nil,
                    scriptName: nil))
        case .copy(_, let isLinked):
            .copy(
                CopyWork(
                    source: source.map { .stage($0) } ?? .context, patterns: [text], destination: "/",
                    destinationIsDirectory: true, owner: nil, mode: nil, excludes: [], keepsParents: false,
                    isLinked: isLinked, unpacksArchives: false))
        }
    }

    /// As werf names the stages of staged images: a chain begins with a reference, and goes on with digests.
    private func stagedRule(
        _ number: Int, _ text: String, _ source: StageIndex?, _ index: (Int) -> StageIndex
    ) -> DigestRule {
        var inputs: [DigestRuleInput] = [.labelled(stages[number].keyword, text)]
        if let source { inputs.append(DigestRuleInput("from", words: [.text("from"), .imageName(source)])) }
        var previous: StageIndex?
        var base: DigestWord?
        if let parent = parent(number) {
            if stages[parent].work == .base {
                base = .text(stages[parent].text)
            } else if stages[number].begins {
                base = .imageName(index(parent))
            } else {
                previous = index(parent)
            }
        } else {
            base = .text("scratch")
        }
        return DigestRule(
            platform: platform.nameInDigests, keyword: stages[number].keyword, inputs: inputs, previous: previous,
            base: base)
    }

    /// What names a step beside its work.
    private func origins(
        _ number: Int, _ work: StageWork, _ source: StageIndex?, _ base: BaseImage?, _ index: (Int) -> StageIndex
    ) -> StepOrigins {
        StepOrigins(
            platform: platform.nameInDigests,
            below: work.needsNothingBelow ? [] : contentWords(parent(number), base, index),
            sources: source.map { [$0: contentWords($0.number, base, index)] } ?? [:])
    }

    private func stepRule(_ work: StageWork, _ origins: StepOrigins) -> DigestRule {
        do {
            return try StepDigests.rule(of: work, origins) { Self.context($0).name }
        } catch { preconditionFailure("files of a drawn image have a name: \(error)") }
    }

    /// The digests that together name the files of stage `number`: that of a linked copy says nothing of what is
    /// below it.
    private func contentWords(_ number: Int?, _ base: BaseImage?, _ index: (Int) -> StageIndex) -> [DigestWord] {
        var words: [DigestWord] = []
        var number = number
        while let current = number {
            if current == 0, let base { return words + [StepOrigins.word(for: .chain(base.config.diffIDs))] }
            number = parent(current)
            switch stages[current].work {
            case .config: continue
            case .copy(_, isLinked: true): words.append(.digest(index(current)))
            case .base, .run, .copy: return words + [.digest(index(current))]
            }
        }
        return words + [.text("scratch")]
    }

    /// What patterns take of the project: one file, whose bytes are theirs alone.
    static func context(_ key: ContextKey) -> ShippedContext {
        let digest = BlobDigest(of: Array(key.description.utf8))
        return ShippedContext(
            key: key, entries: [ContextEntry(path: Array("file".utf8), kind: .file, digest: digest)])
    }

    static func baseImage(_ name: String) -> BaseImage {
        let config = ImageConfig(platform: Platform(os: "linux", architecture: "amd64")).encoded()
        let manifest = Manifest(config: config.descriptor, layers: [])
        guard let reference = try? ImageReference(name) else { preconditionFailure("\(name) is no reference") }
        return BaseImage(
            reference: reference, manifestDigest: BlobDigest(of: Array(name.utf8)), manifest: manifest,
            config: ImageConfig(platform: Platform(os: "linux", architecture: "amd64")))
    }
}

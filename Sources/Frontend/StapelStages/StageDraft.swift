// A Stapel stage before it has a place in its image: what its digest and its input record are made of.
package import Digests
import Projects
package import Stages

package struct StageDraft: Sendable {
    package let kind: StageKind
    let location: ConfigLocation
    /// For people.
    let text: String
    /// werf's stage dependencies.
    package internal(set) var inputsHash = BlobDigest(of: [])
    /// What `explain` shows and compares. The record covers all of it.
    private var inputs: [DigestRuleInput] = []
    private var record = InputHasher("stapel")
    var labels: [String: String] = [:]

    init(_ kind: StageKind, text: String, at location: ConfigLocation) {
        self.kind = kind
        self.location = location
        self.text = text
    }

    /// Adds an input to the record and to what is shown; nothing for one without values.
    ///
    /// - Parameter shown: a label for people, with what must not cause a rebuild.
    mutating func note(_ label: String, _ values: [String], shown: String? = nil) {
        guard !values.isEmpty else { return }
        inputs.append(DigestRuleInput(shown ?? label, words: values.map(DigestWord.text)))
        record.add(label)
        record.add(values)
    }

    package mutating func note(_ label: String, _ value: String) { note(label, value.isEmpty ? [] : [value]) }

    mutating func note(_ files: FileMapping, of label: String) {
        note(label, [files.add, files.to])
        note(label + " includePaths", files.includePaths)
        note(label + " excludePaths", files.excludePaths)
        note(label + " owner", files.owner)
        note(label + " group", files.group)
    }

    mutating func hash(_ words: [String]) { inputsHash = Self.joinedHash(words.map { Array($0.utf8) }) }

    package static func joinedHash(_ words: [[UInt8]]) -> BlobDigest {
        BlobDigest(of: Array(words.joined(separator: ":::".utf8)))
    }

    /// The stage as it is looked up: deferred, without its work.
    ///
    /// - Parameters:
    ///   - below: the stage before it, with the labels of its publication unless it is yet to be built.
    ///   - platform: nil for linux/amd64.
    ///   - commits: the current ones, by `GitMapping.parametersHash`.
    package func stage(
        of image: String, platform: String?, below: (stage: Stage, index: StageIndex, labels: [String: String]?)?,
        commits: [(mapping: String, commit: MappingCommit)]
    ) -> Stage {
        var rule = DigestRule(platform: platform, keyword: kind.digestKeyword, inputs: inputs, previous: below?.index)
        rule.inputsHash = inputsHash
        rule.contentKeyword = kind.rawValue
        rule.previousCommits = below.flatMap { $0.stage.commits(chosen: $0.labels) }
        if kind.bringsGitFiles { rule.commitLabels = commits.map { MappingCommit.label("commit", of: $0.mapping) } }
        let title = StageTitle(image: image, name: kind.rawValue, text: text, place: location.description)
        var stage = Stage(title: title, publicity: .published, parent: below?.index, work: .config, rule: rule)
        stage.isDeferred = true
        stage.layerOrigin = kind == .from ? .base : kind.bringsGitFiles && kind.userStage == nil ? .context : .other
        stage.labels = labels.mapValues(StageLabel.text)
        var record = record
        record.add(kind.rawValue)
        record.add(below?.stage.selection.inputs)
        stage.selection.inputs = record.finish()
        for (mapping, commit) in commits where kind.bringsGitFiles {
            stage.selection.commits[mapping] = commit
            for (name, value) in commit.labels(of: mapping) { stage.labels[name] = .text(value) }
        }
        return stage
    }
}

extension Stage {
    /// The deferred Stapel stage with what builds it.
    package func built(
        by work: StapelWork, on parent: StageIndex?, sources: [StageIndex] = [], changes: [ConfigChange] = []
    ) -> Stage {
        let isEmpty = work.emptied.isEmpty && work.git.isEmpty && work.imports.isEmpty && work.commands == nil
        // The record covers the cache versions of this stage and of all below it.
        let origins = StepOrigins(platform: rule.platform, below: [], sources: [:], salt: selection.inputs)
        var stage = Stage(
            title: title, publicity: publicity, parent: parent, sources: sources,
            work: isEmpty ? .config : .stapel(work), changes: changes, history: "Stapel stage \(title.name)",
            rule: rule, origins: origins)
        stage.labels = labels
        stage.selection = selection
        stage.ignoresCache = ignoresCache
        stage.layerOrigin = layerOrigin
        return stage
    }
}

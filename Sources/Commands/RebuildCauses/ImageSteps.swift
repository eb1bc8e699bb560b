// Turns the stages of a solved image into steps that can be compared, and says which files they read.

import Digests
import Images
import MeshProtocol
package import ProjectLoading
package import Projects
package import Solver
package import Stages
import StapelStages

package struct ImageSteps: Sendable {
    package enum FileSource: Sendable {
        case context(ContextKey)
        /// Nil patterns take all files.
        case mapping(GitMapping, patterns: [String]?)
    }

    package private(set) var steps: [CurrentStep] = []
    /// By `FileHashes.id`.
    package private(set) var sources: [UInt64: FileSource] = [:]
    private let stages: [Stage]
    /// By stage number, the nearest stage at or below it that is a step or a base.
    private var nearest: [Int?] = []
    /// By stage number, the index in `steps`.
    private var indexes: [Int: Int] = [:]

    /// - Parameter misses: stage numbers.
    package init(_ solved: SolvedImage, of request: ImageRequest, misses: Set<Int>) throws {
        stages = solved.stages
        var values = StepValues(stages, of: request.image)
        for (number, stage) in stages.enumerated() {
            let below = stage.parent.flatMap { nearest[$0.number] }
            let isStep = request.isCompared(stage)
            nearest.append(isStep || stage.publicity == .base ? number : below)
            guard isStep else { continue }
            let key = ImageFingerprint.hash([solved.digest(number)?.hex ?? "", stage.selection.inputs?.hex ?? ""])
            let isInstruction = !stage.collectsSteps && request.image.stapel == nil
            var step = CurrentStep(
                stored: ImageFingerprint.Step(
                    key: key, text: ImageFingerprint.hash([isInstruction ? stage.title.text : stage.title.name]),
                    keyword: ImageFingerprint.hash([stage.title.keyword]), scope: Self.scope(of: stage.title),
                    parent: below.flatMap { indexes[$0] }),
                stage: number, isMiss: misses.contains(number), ignoresCache: stage.ignoresCache,
                isInstruction: isInstruction)
            if let stapel = request.image.stapel {
                describe(stage, of: stapel, in: &step)
            } else if stage.collectsSteps {
                step.stored.values = [.init(.setting, "image config", configHistory(of: number))]
                step.isMiss = step.isMiss && !steps.contains(where: \.isMiss)
            } else {
                step.stored.values = try values.values(ofInstruction: stage)
                step.expandsArguments = stage.work.process == nil
                step.files = stage.work.sourceKeys.map { add(.context($0), named: $0.encoded) }
            }
            connect(stage, &step)
            indexes[number] = steps.count
            steps.append(step)
        }
    }

    /// Without the image's name, which in a Docker build may be that of a runner's directory.
    private static func scope(of title: StageTitle) -> UInt64 {
        let name = title.image.split(separator: "/stage/", omittingEmptySubsequences: false).dropFirst().last ?? ""
        return ImageFingerprint.hash([String(name.prefix { $0 != " " })])
    }

    private func configHistory(of number: Int) -> [String] {
        sequence(first: number) { stages[$0].parent?.number }.filter { !stages[$0].work.changesFiles }.compactMap {
            stages[$0].history
        }
    }

    /// As in step keys, `COPY --link` does not depend on what is below it, and a step above it depends on both.
    private func connect(_ stage: Stage, _ step: inout CurrentStep) {
        func parent(of stage: Stage, ifLinked: Bool) -> StageIndex? {
            (stage.publicity == .step && stage.work.needsNothingBelow) == ifLinked ? stage.parent : nil
        }
        for (slot, input) in ([parent(of: stage, ifLinked: false)] + stage.sources).enumerated() {
            var next = input
            while let number = next.flatMap({ nearest[$0.number] }) {
                if let index = indexes[number] { step.stored.inputs.append(index) }
                if case .base(let base) = stages[number].work, step.isInstruction {
                    step.stored.values.append(.init(.base, "\(slot)", base.config.diffIDs.map(\.hex)))
                    step.bases["\(slot)"] = String(stages[number].title.text.trimmingPrefix("FROM "))
                }
                next = parent(of: stages[number], ifLinked: true)
            }
        }
    }

    private mutating func describe(_ stage: Stage, of image: StapelImage, in step: inout CurrentStep) {
        let kind = StageKind(rawValue: stage.title.name)
        var dependencies: [String] = []
        for mapping in image.git {
            // Listed in a build without a patch, too, for the patch of the next one.
            let all = add(.mapping(mapping, patterns: nil), named: [mapping.parametersHash])
            if kind == .gitCache || kind == .gitLatestPatch { step.files.append(all) }
            guard let patterns = kind?.userStage.flatMap({ mapping.stageDependencies[$0] }), !patterns.isEmpty else {
                continue
            }
            step.files.append(add(.mapping(mapping, patterns: patterns), named: [mapping.parametersHash] + patterns))
            dependencies += patterns
        }
        step.stored.values = StepValues.values(ofStapel: stage, dependencies: dependencies)
    }

    private mutating func add(_ source: FileSource, named name: [String]) -> UInt64 {
        let id = ImageFingerprint.hash(name)
        sources[id] = source
        return id
    }
}

extension ImageRequest {
    /// Whether the stage is looked up in a cache.
    package func isCompared(_ stage: Stage) -> Bool {
        stage.work.changesFiles || stage.publicity == .published && target.isPublished
    }
}

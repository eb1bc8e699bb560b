// Hashes what a step runs, for the records of its cache mounts.
import Digests
import GoCompat
import Images
import InputTimes
import Mirroring
import Stages

extension InputStep {
    init(_ work: RunWork, of order: ExecRequest) {
        let declared = work.declaredInputs
        self.init(
            name: work.stableName ?? order.title.description, build: (order.invocation ?? .random()).hex,
            variables: work.environment.filter { !declared.variables.contains(String($0.prefix { $0 != "=" })) })
        var command = work.arguments + [String(decoding: work.script ?? [], as: UTF8.self)]
        if case .stapel(let stapel) = order.work { command = stapel.commands?.items ?? [] }
        recipe.command = ShortHash.of(words: command + [work.workingDirectory, work.user, declared.text])
        recipe.platform = ShortHash.of(words: [order.cacheNeeds.first?.platform ?? ""])
        recipe.base = ShortHash.of(
            words: order.layerOrigins.base.sorted().map(\.hex) + [order.programPlatform?.description ?? ""])
        self.declared = declared.files
    }
}

// Whether an order's step is what its digest says: found by the node that is to make it, from what it makes it of.
import Digests
import Solver
import Stages

extension ShippedOrder {
    /// Why the result can't be kept under the order's digest; nil when it can, or is not to be kept.
    ///
    /// Contexts count with the names that came with them: whoever writes their files checks these against the bytes.
    package var nameProblem: String? {
        guard order.isRemembered, let digest = order.digest else { return nil }
        guard let origins = order.origins else { return "the request lacks the inputs of its digest" }
        do {
            guard let actual = try name(by: origins) else { return "the request's digest has unknown inputs" }
            return actual == digest ? nil : "its digest is \(digest), but its inputs hash to \(actual)"
        } catch { return "\(error)" }
    }

    /// The order of a stage that is published, under a name that its node finds again: the stage's own digest says what
    /// werf says, and nothing of the bytes below. So nodes keep the result, give it to each other, and make it once for all
    /// builds. The same order where it has such a name, can't have one, or is to have none.
    package var findable: ShippedOrder {
        guard !order.isRemembered, order.digest != nil, order.awaited.isEmpty, !order.work.readsAddresses,
            let origins = order.contentOrigins,
            let digest = try? name(by: origins)
        else { return self }
        return replacing(
            StageOrder(
                stage: order.stage, title: order.title, digest: digest, work: order.work, parent: order.parent,
                sources: order.sources, isRemembered: true, origins: origins, holders: order.holders))
    }

    private func name(by origins: StepOrigins) throws -> StageDigest? {
        let rule = try StepNames.rule(of: order.work, origins, files: name)
        var namer = Namer()
        guard case .named(_, let digest)? = namer.step(.added(order.stage, rule)).first else { return nil }
        return digest
    }

    private struct MissingContext: Error, CustomStringConvertible {
        let patterns: [String]

        var description: String { "the request lacks the build context for \(patterns.joined(separator: " "))" }
    }

    private func name(of patterns: [String]) throws(MissingContext) -> String {
        guard let context = contexts.first(where: { $0.patterns == patterns }) else {
            throw MissingContext(patterns: patterns)
        }
        return context.name
    }
}

extension StageOrder {
    /// Nil when the layers of something that it looks at are not told.
    fileprivate var contentOrigins: StepOrigins? {
        var chains: [StageIndex: BlobDigest?] = [:]
        for (stage, content) in sources {
            guard let chain = content.layerChain else { return nil }
            chains[stage] = .some(chain)
        }
        guard !work.needsNothingBelow else {
            return StepOrigins(platform: origins?.platform, below: nil, sources: chains)
        }
        return parent.layerChain.map { StepOrigins(platform: origins?.platform, below: .some($0), sources: chains) }
    }
}

extension StageWork {
    /// It fetches what an address holds, whatever that is by then.
    fileprivate var readsAddresses: Bool { remoteFiles.contains { $0.content == nil } }
}

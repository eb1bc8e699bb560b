// Whether an order's step is what its digest says: found by the node that is to make it, from what it makes it of.
import Digests
import Stages

extension ShippedRequest {
    /// Why the result can't be kept under the order's digest; nil when it can, or is not to be kept.
    ///
    /// Contexts count with the names that came with them: whoever writes their files checks these against the bytes.
    package var nameProblem: String? {
        guard order.isRemembered, let digest = order.digest else { return nil }
        guard let origins = order.origins else { return "the request lacks the inputs of its digest" }
        do {
            guard let actual = try order.key(by: origins, files: name) else {
                return "the request's digest has unknown inputs"
            }
            return actual == digest ? nil : "its digest is \(digest), but its inputs hash to \(actual)"
        } catch { return "\(error)" }
    }

    /// The order of a stage that is published, under a name that its node finds again: the stage's own digest says what
    /// werf says, and nothing of the bytes below. So nodes keep the result, give it to each other, and make it once for all
    /// builds. The same order where it has such a name, can't have one, or is to have none.
    package var findable: ShippedRequest {
        guard !order.isRemembered, order.digest != nil, let origins = order.contentOrigins,
            let digest = try? order.key(by: origins, files: name)
        else { return self }
        var keyed = order
        keyed.digest = digest
        keyed.isRemembered = true
        keyed.origins = origins
        return replacing(keyed)
    }

    private struct MissingContext: Error, CustomStringConvertible {
        let key: ContextKey

        var description: String { "the request lacks the build context for \(key)" }
    }

    private func name(of key: ContextKey) throws(MissingContext) -> String {
        guard let context = contexts.first(where: { $0.key == key }) else {
            throw MissingContext(key: key)
        }
        return context.name
    }
}

extension ShippedRequest {
    /// Nil for what no other build could use, what must not take another build's result, and what may end in a shell.
    package var want: ClaimWant? {
        guard order.isRemembered, !order.ignoresCache, order.introspection == nil, let digest = order.digest else {
            return nil
        }
        return ClaimWant(key: ClaimKey(partition: order.sharer(in: partition), digest: digest), build: build)
    }
}

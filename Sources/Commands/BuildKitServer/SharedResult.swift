// The result of a served build, for its own client and for the builds that link to it.
import Digests
import DockerBuilds
import DockerFlags
import DockerOutputs
import GRPC
import Stages
import Synchronization
import Tasks

/// Only the build that made a layer can make it again. bake may return that build as soon as it is evaluated, so the server
/// keeps it open until the builds that link to it have ended. Until then they can have it check its layers.
final class SharedResult: Sendable {
    enum Value: Sendable {
        /// `needsFetch`: some layers are only in a remote cache of that build until it has checked them.
        case built([FinishedImage], BuildFacts, needsFetch: Bool = false)
        case answered(BuildCall, CallAnswer)
        case failed(GRPCStatus)
    }

    private struct Offer {
        let images: [FinishedImage]
        /// The cache mounts whose writers have been told to run again since.
        var rewritten: Set<BlobDigest> = []
    }

    private struct State {
        /// Has no answer while the images are being built or checked.
        var answer = SharedAnswer<Value>()
        /// Ends the wait of `offer` or of `waitForCheckRequest`.
        var wakeup = SharedAnswer<Void>()
        /// The client has returned the build.
        var isClosed = false
        /// Nobody answers a request for a check any more.
        var isFinal = false
        var dependents = 0
        var offers: [Offer] = []
        /// The cache mounts in which a dependent has missed writes, until the build hears of it.
        var lostWrites: Set<BlobDigest> = []
    }

    private let state = Mutex(State())

    func value() async throws -> Value { try await state.withLock { $0.answer }.value() }

    /// The value after the build has checked its layers, rebuilt lost ones, and run the writers of lost files again.
    func checkedValue() async throws -> Value {
        while true {
            state.withLock { state in
                guard !state.isFinal, case .built? = state.answer.current else { return }
                state.answer = SharedAnswer()
                state.wakeup.give(())
            }
            // A check that another dependent had asked for may have begun before the writes were missed.
            let value = try await value()
            guard case .built = value, state.withLock({ !$0.isFinal && !$0.lostWrites.isEmpty }) else { return value }
        }
    }

    /// Gives the result, and returns after `close`. When `check` throws, the build must offer another result or fail.
    func offer(_ value: Value, check: () async throws -> Void) async throws {
        var value = value
        if case .built(let images, _, _) = value { state.withLock { $0.offers.append(Offer(images: images)) } }
        while true {
            let wakeup = state.withLock { state -> SharedAnswer<Void>? in
                if state.answer.current != nil { state.answer = SharedAnswer() }
                state.answer.give(value)
                state.wakeup = SharedAnswer()
                return state.isClosed ? nil : state.wakeup
            }
            try await wakeup?.value()
            guard state.withLock({ $0.answer.current == nil }) else { return }
            try requireWrites()
            try await check()
            if case .built(let images, let facts, _) = value { value = .built(images, facts) }
        }
    }

    /// Does nothing for an image of another build. A later offer does not make up for the loss: it may only have rebuilt layers.
    func noteLostWrites(of image: FinishedImage, in caches: Set<BlobDigest>) {
        state.withLock { state in
            guard let offer = state.offers.last(where: { $0.images.contains { $0 === image } }) else { return }
            state.lostWrites.formUnion(caches.subtracting(offer.rewritten))
        }
    }

    /// Throws `LostWrites` once for what dependents have missed.
    func requireWrites() throws {
        let lost = state.withLock { state in
            defer { state.lostWrites = [] }
            for index in state.offers.indices { state.offers[index].rewritten.formUnion(state.lostWrites) }
            return state.lostWrites
        }
        guard lost.isEmpty else { throw LostWrites(in: lost) }
    }

    /// Counts a build that links to this one: 1 at its start, and -1 at its end.
    func addDependents(_ count: Int) {
        state.withLock { state in
            state.dependents += count
            if state.isClosed { state.wakeup.give(()) }
        }
    }

    /// Is called after the outputs are written. True: the build must offer a checked result. False: no dependent is left.
    func waitForCheckRequest() async throws -> Bool {
        while true {
            let wakeup = SharedAnswer<Void>()
            let isRequested = state.withLock { state -> Bool? in
                if state.answer.current == nil { return true }
                state.isFinal = state.dependents <= 0
                state.wakeup = wakeup
                return state.isFinal ? false : nil
            }
            if let isRequested { return isRequested }
            try await wakeup.value()
        }
    }

    func close() {
        state.withLock { state in
            state.isClosed = true
            state.wakeup.give(())
        }
    }

    /// Called when the build has ended. A result that was given stays.
    func end(with status: GRPCStatus) {
        close()
        state.withLock { $0.isFinal = true }
        state.withLock { $0.answer }.give(.failed(status))
    }
}

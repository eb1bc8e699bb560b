// A link from its first frame to its last.
import Synchronization

extension MeshSystem {
    /// Runs a link until it ends, and closes it. Returns when nothing runs for it any more.
    ///
    /// - Parameters:
    ///   - isReady: called when the two have said hello; from then on calls go over the link.
    ///   - isDenied: whether the peer counts no more: nothing of what it asked for goes on without the link then.
    package func serve(
        _ link: any PeerLink, isReady: @Sendable () -> Void = {},
        isDenied: @escaping @Sendable () -> Bool = { false }
    ) async -> LinkEnd {
        await withTaskCancellationHandler {
            defer { link.close() }
            let end = await greetAndRun(link, isReady, isDenied)
            return Task.isCancelled ? .left("it was cancelled") : end
        } onCancel: {
            link.close()
        }
    }

    /// Returns when all peers have heard which calls were taken back, or after `time`. Whoever leaves without that may leave
    /// stages behind that go on for a while, as if a link had broken.
    package func settle(within time: Duration) async {
        guard let question = table.target(named: "node.card/1") else { return }
        await withDiscardingTaskGroup { group in
            for session in state.withLock({ $0.sessions }) {
                group.addTask { await session.settle(question, within: time) }
            }
        }
    }

    private func greetAndRun(
        _ link: any PeerLink, _ isReady: @Sendable () -> Void, _ isDenied: @escaping @Sendable () -> Bool
    ) async -> LinkEnd {
        do throws(Unfit) {
            let hello = try await greet(link)
            let session = LinkSession(
                link, with: link.peer.calling(itself: hello.name) ?? link.peer, limits: limits, clock: clock,
                counts: counts, unfinished: unfinished, isDenied: isDenied)
            state.withLock { $0.sessions.append(session) }
            defer { state.withLock { $0.sessions.removeAll { $0 === session } } }
            isReady()
            return await run(session)
        } catch {
            counts.add(\.unfitLinks)
            return error.end
        }
    }

    private func run(_ session: LinkSession) async -> LinkEnd {
        // Cancelled at the end of this function.
        async let _: Void = session.watch()
        async let _: Void = session.enforceDeadlines()
        async let written: Void = withTaskExecutorPreference(session.link.executor) { await session.write() }
        await withDiscardingTaskGroup { group in
            await withTaskExecutorPreference(session.link.executor) { await session.read(for: self, in: &group) }
            group.cancelAll()
        }
        await written
        return session.ended ?? .closed
    }

    // MARK: Hello

    private struct Unfit: Error {
        let end: LinkEnd
    }

    /// Both sides speak first, and read then.
    private func greet(_ link: any PeerLink) async throws(Unfit) -> Hello {
        let result = await withDiscardingTaskGroup(returning: Result<Hello, Unfit>.self) { [self] group in
            group.addTask { [clock, limits] in
                // A peer that says nothing, or doesn't read: the wait below ends with the link.
                if (try? await clock.sleep(limits.helloTimeout)) != nil { link.close() }
            }
            defer { group.cancelAll() }
            return await exchange(link)
        }
        return try result.get()
    }

    private func exchange(_ link: any PeerLink) async -> Result<Hello, Unfit> {
        do {
            try await link.send(CallFrame.hello(Hello(name: name)).bytes)
            guard let bytes = try await link.next() else { return .failure(Unfit(end: .closed)) }
            let theirs = try hello(in: bytes)
            guard link.peer.calling(itself: theirs.name) == nil else { return .success(theirs) }
            let reason = "it identifies as \(theirs.name), but its certificate is for \(link.peer.name)"
            try await link.send(CallFrame.goodbye(reason: reason).bytes)
            // The peer does the same, and has read our hello when its goodbye is here.
            _ = try await link.next()
            return .failure(Unfit(end: .unfit(reason)))
        } catch let error as MessageError {
            return .failure(Unfit(end: .unfit("\(link.peer.name) does not support the mesh protocol: \(error)")))
        } catch {
            return .failure(Unfit(end: .broken("handshake with \(link.peer.name) failed: \(error)")))
        }
    }

    private func hello(in bytes: [UInt8]) throws(MessageError) -> Hello {
        guard case .hello(let hello) = try CallFrame(bytes) else { throw MessageError("hello", .missing) }
        return hello
    }
}

// Serves the peer's calls: each is checked against the table of targets, runs until its deadline, and is answered once.
import Distributed
import Synchronization
import Tasks

extension LinkSession {
    /// Bytes of arguments above which an inline call leaves the link's thread, which decoding them would hold up.
    private static let inlineBytesMax = 64 << 10

    /// A call that may not run is answered at once; one that may becomes a child of `group`.
    func start(
        _ request: CallRequest, for system: MeshSystem, in group: inout DiscardingTaskGroup
    ) throws(MessageError) {
        counts.add(\.calls)
        let (target, actor): (CallTarget, any DistributedActor)
        do throws(CallFailure) { (target, actor) = try resolve(request, system) } catch { return post(.failure(error)) }
        guard let call = try admit(request) else {
            counts.add(\.busy)
            return post(.failure(CallFailure(id: request.id, .busy, "")))
        }
        let serve: @Sendable () async -> Void = { [self] in await run(request, target, on: actor, call, system) }
        // Not `executorPreference: nil`: in an optimized build that child leaves its parent's executor, a simulation's too.
        guard let own = link.executor else { return group.addTask { await serve() } }
        // A child of the reader would inherit the link's executor, on which only inline calls may run.
        let isInline = target.inline != nil && call.byteCount <= Self.inlineBytesMax
        group.addTask(executorPreference: isInline ? own : globalConcurrentExecutor) { await serve() }
    }

    /// Nil when the peer has as much running as it may.
    private func admit(_ request: CallRequest) throws(MessageError) -> RunningCall? {
        let byteCount = request.arguments.reduce(0) { $0 + $1.count }
        let deadline = clock.now() + min(.nanoseconds(request.timeLeft), limits.callTimeMax)
        let (call, timer) = try state.withLock { state throws(MessageError) -> (RunningCall?, OnceAnswer<Void>?) in
            guard state.running[request.id] == nil else { throw MessageError("call.id", .repeated) }
            guard state.running.count < limits.incomingCallsMax,
                state.runningBytes + byteCount <= limits.incomingBytesMax
            else { return (nil, nil) }
            let call = RunningCall(byteCount: byteCount, deadline: deadline)
            state.running[request.id] = call
            state.runningBytes += byteCount
            return (call, state.timer(missing: deadline))
        }
        timer?.give(())
        return call
    }

    /// Throws the refusal of a call that may not run.
    private func resolve(
        _ request: CallRequest, _ system: MeshSystem
    ) throws(CallFailure) -> (CallTarget, any DistributedActor) {
        guard let target = system.table.target(named: request.target) else {
            counts.add(\.unknownTargets)
            throw CallFailure(id: request.id, .refused, "\(system.name) has no call \(request.target)")
        }
        guard target.callers.contains(peer.role) else {
            counts.add(\.refusedCallers)
            let reason = "a \(peer.role.rawValue) may not call \(target.name)"
            system.refused(peer, reason)
            throw CallFailure(id: request.id, .refused, reason)
        }
        guard let actor = system.actor(named: request.actor), target.isFunction(actor) else {
            counts.add(\.unknownActors)
            throw CallFailure(
                id: request.id, .refused, "\(system.name) has no service \(request.actor) for \(target.name)")
        }
        return (target, actor)
    }

    /// Runs a call until its end, its deadline, or its caller's cancellation, and answers it.
    private func run(
        _ request: CallRequest, _ target: CallTarget, on actor: any DistributedActor, _ call: RunningCall,
        _ system: MeshSystem
    ) async {
        let incoming = IncomingCall(peer: peer, deadline: call.deadline, session: self, id: request.id)
        let result = await call.stopper.run {
            try await IncomingCall.$current.withValue(incoming) {
                try await system.execute(target, on: actor, request.arguments)
            }
        }
        let isAwaited = state.withLock { $0.end == nil && $0.running[request.id]?.isGivenUp == false }
        if isAwaited { await outbox.send(.answer(to: request, result, isLate: call.stopper.isStopped)) }
        // It counts as running as long as its answer is kept here.
        state.withLock { state in
            state.running[request.id] = nil
            state.runningBytes -= call.byteCount
        }
    }

    /// Whether nobody took the call back, and nobody left: a link can break before it is known to have. The links of whoever
    /// is denied are closed as if they had broken.
    func isCutOff(_ id: UInt64) -> Bool {
        !isDenied() && state.withLock { $0.running[id]?.isGivenUp == false && ($0.end?.isAccident ?? true) }
    }
}

extension CallFrame {
    fileprivate static func answer(to request: CallRequest, _ result: Result<[UInt8], any Error>, isLate: Bool)
        -> CallFrame
    {
        let id = request.id
        switch result {
        case .success(let bytes) where bytes.count > MessageLimits.payloadBytesMax:
            return .failure(
                CallFailure(
                    id: id, .unreadable,
                    "\(request.target) returned \(bytes.count) bytes; the limit is \(MessageLimits.payloadBytesMax)"
                ))
        case .success(let bytes): return .reply(CallReply(id: id, result: bytes))
        case .failure(let error as MessageError): return .failure(CallFailure(id: id, .unreadable, "\(error)"))
        case .failure(CallError.refused(_, let reason)): return .failure(CallFailure(id: id, .refused, reason))
        case .failure where isLate: return .failure(CallFailure(id: id, .late, ""))
        case .failure(let error): return .failure(CallFailure(id: id, .failed, "\(error)"))
        }
    }
}

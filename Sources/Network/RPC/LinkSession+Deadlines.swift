// One timer for the deadlines of all calls on a link, in both directions.
import Synchronization
import Tasks

/// A timer for each call costs more than the call. This one is left running when a call ends, so it is set again only when
/// it has fired or a call has an earlier deadline.
extension LinkSession {
    struct Timer {
        /// Nil while it waits for a call.
        let deadline: Duration?
        let wake = OnceAnswer<Void>()
    }

    /// Ends the calls whose time is over. Runs until it is cancelled.
    func enforceDeadlines() async {
        while !Task.isCancelled {
            let timer = expireCalls()
            guard let deadline = timer.deadline else {
                await timer.wake.value(ifCancelled: ())
                continue
            }
            await withDiscardingTaskGroup { group in
                group.addTask { [clock] in
                    try? await clock.sleep(max(.zero, deadline - clock.now()))
                    timer.wake.give(())
                }
                await timer.wake.value(ifCancelled: ())
                group.cancelAll()
            }
        }
    }

    /// The timer for the calls that remain.
    private func expireCalls() -> Timer {
        let now = clock.now()
        let (waiters, running, timer) = state.withLock { state in
            let deadlines = state.waiters.values.map(\.deadline) + state.running.values.map(\.deadline)
            state.timer = Timer(deadline: deadlines.filter { $0 > now }.min())
            return (
                state.waiters.filter { $0.value.deadline <= now }, state.running.filter { $0.value.deadline <= now },
                state.timer
            )
        }
        // Sorted, so that a simulation is a function of its seed.
        for (id, waiter) in waiters.sorted(by: { $0.key < $1.key }) { giveUp(id, waiter.late) }
        for (_, call) in running.sorted(by: { $0.key < $1.key }) { call.stopper.stop() }
        return timer
    }
}

extension LinkSession.State {
    /// What to wake, outside the lock, for a call that was just added; nil when the timer fires in time for it.
    func timer(missing deadline: Duration) -> OnceAnswer<Void>? {
        timer.deadline.map { $0 <= deadline } == true ? nil : timer.wake
    }
}

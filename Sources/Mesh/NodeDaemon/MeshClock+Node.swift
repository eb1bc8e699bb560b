// The real clock of a node, on which periodic work shares its wakeups.

import RPC
import Tasks

extension MeshClock {
    static let ofNode = MeshClock(ContinuousClock(), timerMax: realTimerMax) { await Ticks.next($0) }
}

// When sleepers of a simulation wake: the earliest first, of equal ones the first that slept.

struct Alarms {
    struct Alarm {
        let deadline: Duration
        let id: UInt64

        func isBefore(_ other: Alarm) -> Bool {
            deadline == other.deadline ? id < other.id : deadline < other.deadline
        }
    }

    /// A binary heap.
    private var alarms: [Alarm] = []

    mutating func add(_ alarm: Alarm) {
        var place = alarms.count
        alarms.append(alarm)
        while place > 0 {
            let above = (place - 1) / 2
            guard alarm.isBefore(alarms[above]) else { break }
            alarms[place] = alarms[above]
            place = above
        }
        alarms[place] = alarm
    }

    mutating func popEarliest() -> Alarm? {
        guard let earliest = alarms.first, let last = alarms.popLast() else { return nil }
        guard !alarms.isEmpty else { return earliest }
        var place = 0
        while 2 * place + 1 < alarms.count {
            var below = 2 * place + 1
            if below + 1 < alarms.count, alarms[below + 1].isBefore(alarms[below]) { below += 1 }
            guard alarms[below].isBefore(last) else { break }
            alarms[place] = alarms[below]
            place = below
        }
        alarms[place] = last
        return earliest
    }
}

// Work that is done again and again, so many at a time: how many there were, and how long each took.
import Synchronization

package struct MeasuredLoad: Sendable {
    private let inFlight: Int
    private let count: Int
    private let seconds: Int

    /// - Parameters:
    ///   - inFlight: how many are under way at a time.
    ///   - count: how many in all; 0: as many as there are in `seconds`.
    package init(inFlight: Int, count: Int = 0, seconds: Int) {
        self.inFlight = inFlight
        self.count = count
        self.seconds = seconds
    }

    /// Does `work` for the numbers from 0 on, and reports it in JSON: seconds.
    package func report(_ work: @escaping @Sendable (Int) async throws -> Void) async throws -> String {
        let tally = Tally()
        let clock = ContinuousClock()
        let start = clock.now
        let end = count > 0 ? nil : start + .seconds(seconds)
        let countMax = count > 0 ? count : .max
        try await withThrowingDiscardingTaskGroup { load in
            for _ in 0..<inFlight {
                load.addTask {
                    while end.map({ clock.now < $0 }) ?? true {
                        let number = tally.next.wrappingAdd(1, ordering: .relaxed).oldValue
                        guard number < countMax else { return }
                        let begun = clock.now
                        try await work(number)
                        let took = begun.duration(to: clock.now)
                        tally.times.withLock { $0.append(took) }
                    }
                }
            }
        }
        return Self.report(tally.times.withLock { $0 }.sorted(), start.duration(to: clock.now))
    }

    private final class Tally: Sendable {
        let next = Atomic(0)
        let times = Mutex<[Duration]>([])
    }

    /// `slow`: 95 of 100 took no longer; `late`: 99.
    private static func report(_ times: [Duration], _ took: Duration) -> String {
        let place = { (part: Double) in times.isEmpty ? 0 : times[Int(Double(times.count - 1) * part)] / .seconds(1) }
        return "{\"count\": \(times.count), \"seconds\": \(took / .seconds(1)), \"median\": \(place(0.5)), "
            + "\"slow\": \(place(0.95)), \"late\": \(place(0.99)), \"latest\": \(place(1))}"
    }
}

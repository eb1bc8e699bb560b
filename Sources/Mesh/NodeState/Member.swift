// Runs the membership protocol of a node.
package import Gossip

/// `Member` feeds events to the `Swim` state machine in order, and sends the packets that it emits. Under load it drops
/// the oldest events.
package actor Member {
    /// `World` holds the network and the clock, which a simulation replaces.
    package struct World: Sendable {
        /// Fails silently: a packet that does not arrive is what probes are for.
        package let send: @Sendable (Packet, Swim.Destination) async -> Void
        /// On the actor: returns at once.
        package let hear: @Sendable (Swim.Effect) -> Void
        package let reading: @Sendable () -> ClockReading
        package let sleep: @Sendable (Duration) async throws -> Void

        package init(
            send: @escaping @Sendable (Packet, Swim.Destination) async -> Void,
            hear: @escaping @Sendable (Swim.Effect) -> Void, reading: @escaping @Sendable () -> ClockReading,
            sleep: @escaping @Sendable (Duration) async throws -> Void
        ) {
            self.send = send
            self.hear = hear
            self.reading = reading
            self.sleep = sleep
        }
    }

    /// Deadlines that lie closer together share a tick.
    private static let sleepMin = Duration.milliseconds(10)
    /// Events that wait; the oldest are dropped, as a network would.
    private static let eventsMax = 4_096

    private var swim: Swim
    private let world: World
    private let inbox: AsyncStream<Swim.Event>
    private nonisolated let sender: AsyncStream<Swim.Event>.Continuation
    private var underWay = SendsUnderWay<Swim.Destination>()
    /// The deadlines for which a timer runs.
    private var timers: Set<Moment> = []

    package init(_ swim: Swim, world: World) {
        self.swim = swim
        self.world = world
        (inbox, sender) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(Self.eventsMax))
    }

    /// Tells the machine; in the order of the calls.
    package nonisolated func tell(_ event: Swim.Event) { sender.yield(event) }

    /// Gives them to `body` in order with all that `hear` is told.
    package func show(_ body: @Sendable ([Swim.Row]) -> Void) { body(swim.rows) }
    package var counts: Swim.Counts { swim.counts }
    package var localHealth: Int { swim.localHealth }
    package var clockOffset: Int64? { swim.clockOffset }

    /// Runs until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            setTimer(in: &group)
            for await event in inbox {
                for effect in swim.step(event, at: world.reading()) { carryOut(effect, in: &group) }
                setTimer(in: &group)
            }
            group.cancelAll()
        }
    }

    private func setTimer(in group: inout DiscardingTaskGroup) {
        let deadline = swim.wakeAt
        guard timers.allSatisfy({ $0 > deadline }) else { return }
        timers.insert(deadline)
        group.addTask { await self.tick(at: deadline) }
    }

    private func tick(at deadline: Moment) async {
        let time = Duration.nanoseconds(deadline.since(world.reading().moment))
        guard (try? await world.sleep(max(time, Self.sleepMin))) != nil else { return }
        timers.remove(deadline)
        sender.yield(.tick)
    }

    private func carryOut(_ effect: Swim.Effect, in group: inout DiscardingTaskGroup) {
        guard case .send(let packet, let destination) = effect else { return world.hear(effect) }
        guard underWay.begin(destination) else { return }
        group.addTask { [world] in
            await world.send(packet, destination)
            await self.sent(to: destination)
        }
    }

    private func sent(to destination: Swim.Destination) { underWay.end(destination) }
}

// A node of the model, which drives a real `SlotQueue` as `Admission` does.
import NodeState
import Scheduling

final class ModelNode {
    let id: Scheduler.NodeID
    let slots: Int
    /// Of each free slot, oldest first.
    private(set) var idleSince: [Int64]
    private unowned let mesh: ModelMesh
    private var queue: SlotQueue
    private var queued: [SlotQueue.Ticket: ModelClient.Order] = [:]
    private var requests: [SlotQueue.Ticket: ModelClient.Request] = [:]

    init(_ id: Scheduler.NodeID, slots: Int, in mesh: ModelMesh) {
        self.id = id
        self.slots = slots
        self.mesh = mesh
        idleSince = Array(repeating: 0, count: slots)
        queue = SlotQueue(slots: slots, node: "n\(id.raw)")
        queue.tick()
        mesh.every(Int64(SlotQueue.tickInterval / .milliseconds(1))) {
            self.queue.tick()
            self.grant()
            return true
        }
    }

    /// The answer to a poll.
    var arrival: Scheduler.Event {
        var capacity = Scheduler.NodeCapacity(run: slots, transfer: 0, busy: queue.runningCount + queue.waitingCount)
        capacity.offersSlots = true
        return .nodeJoined(id, capacity)
    }

    private func grant() {
        for ticket in queue.grant() {
            if let order = queued.removeValue(forKey: ticket) {
                start(order, ticket)
            } else {
                mesh.after(queue.expectsSteps ? Int64(Admission.offerDelay / .milliseconds(1)) : 0) {
                    self.offer(ticket)
                }
            }
        }
    }

    // MARK: Steps

    func perform(_ order: ModelClient.Order) {
        guard let ticket = queue.enter(order.client.name, isFinal: order.stages.count == 1) else {
            preconditionFailure("the model has no refusals: use more nodes")
        }
        queued[ticket] = order
        mesh.queuedSince[order.step] = mesh.queuedSince[order.step] ?? mesh.now
        grant()
        if queued[ticket] != nil { mesh.call(.events) { order.client.hear(.slot, of: order) } }
    }

    private func start(_ order: ModelClient.Order, _ ticket: SlotQueue.Ticket) {
        mesh.starts += 1
        mesh.queuedSince[order.step] = nil
        idleSince.removeFirst()
        mesh.call(.events) { order.client.hear(.nothing, of: order) }
        mesh.after(order.duration) { [self] in
            queue.leave(ticket)
            idleSince.append(mesh.now)
            grant()
            guard order.stages.count > 1 else { return mesh.send(.orders) { order.client.finish(order, .done) } }
            mesh.call(.events) { order.client.finish(order, .done) }
            var rest = order
            rest.stages.removeFirst()
            // The next step first gets its claim.
            mesh.after(2) { self.perform(rest) }
        }
    }

    func recall(_ attempt: Scheduler.Attempt, of client: ModelClient) {
        guard let (ticket, order) = queued.first(where: { $1.client === client && $1.attempt == attempt }) else {
            return
        }
        queued[ticket] = nil
        queue.leave(ticket)
        mesh.moves += 1
        mesh.send(.orders) { client.finish(order, .stopped) }
        grant()
    }

    // MARK: Offers

    func add(_ request: ModelClient.Request, running: Int) {
        guard let ticket = queue.request(running: running) else { return }
        request.ticket = ticket
        requests[ticket] = request
        grant()
    }

    func remove(_ request: ModelClient.Request) {
        requests[request.ticket] = nil
        queue.leave(request.ticket)
        grant()
    }

    private func offer(_ ticket: SlotQueue.Ticket) {
        guard let request = requests[ticket], queue.reserve(ticket) else { return grant() }
        mesh.send(.offers) { [self] in
            let isAccepted = request.client.accepts(request)
            mesh.send(.offers) { [self] in
                guard isAccepted else { return remove(request) }
                queue.accept(ticket, for: request.client.name)
                grant()
            }
        }
    }
}

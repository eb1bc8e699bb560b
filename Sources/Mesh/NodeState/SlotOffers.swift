// Keeps the requests of clients for an idle slot of a node.

/// `SlotOffers` holds the requests that wait and those that were offered a slot. The build with the fewest slots gets
/// the next offer.
struct SlotOffers: Sendable {
    /// `Request` is one client's request for a slot.
    struct Request: Sendable {
        let ticket: SlotQueue.Ticket
        /// Slots that its build has in the mesh.
        let running: Int
        /// Bytes.
        let memory: Int64
        /// Breaks ties. In order of arrival, all idle nodes would offer to the same client at once.
        let lot: UInt64
        /// The slot is no longer given to steps that arrive.
        var isReserved = false
        /// The build that accepted the slot.
        var build: String?
    }

    private var requests: [Request] = []
    private(set) var offered: [Request] = []

    var count: Int { requests.count + offered.count }

    /// The bytes of each reserved slot.
    var reserved: [Int64] { offered.filter(\.isReserved).map(\.memory) }

    mutating func add(_ request: Request) {
        if request.isReserved { offered.append(request) } else { requests.append(request) }
    }

    /// Offers a slot to the first request in line for which there is one.
    mutating func offerNext(where fits: (Request) -> Bool) -> SlotQueue.Ticket? {
        var best: Int?
        for (index, request) in requests.enumerated() {
            if let best, (requests[best].running, requests[best].lot) <= (request.running, request.lot) { continue }
            if fits(request) { best = index }
        }
        guard let best else { return nil }
        offered.append(requests.remove(at: best))
        return offered.last?.ticket
    }

    mutating func accept(_ ticket: SlotQueue.Ticket, for build: String) {
        if let index = offered.firstIndex(where: { $0.ticket == ticket }) { offered[index].build = build }
    }

    mutating func endReservation(_ ticket: SlotQueue.Ticket) {
        if let index = offered.firstIndex(where: { $0.ticket == ticket }) { offered[index].isReserved = false }
    }

    @discardableResult
    mutating func remove(_ ticket: SlotQueue.Ticket) -> Request? {
        if let index = offered.firstIndex(where: { $0.ticket == ticket }) { return offered.remove(at: index) }
        return requests.firstIndex { $0.ticket == ticket }.map { requests.remove(at: $0) }
    }
}

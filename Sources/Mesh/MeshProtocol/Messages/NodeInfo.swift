// What a node says of itself, and of the other members of its mesh.
package import RPC
package import Stages

package struct NodeInfo: Hashable, Sendable {
    /// Orders that may wait on a node.
    package static let waitersMax = 10_000

    package let name: String
    package let version: String
    package let zone: String
    /// `host:port` of its peers listener and its registry listener ("" without one).
    package let peerAddress: String
    package let registryAddress: String
    package let slots: Int
    package let transfers: Int
    package let memoryBytes: Int64?
    package let isDraining: Bool
    /// Its disk has less room than is to be left free: it takes no orders until there is some.
    package let isFull: Bool
    /// Orders that run and wait now.
    package let running: Int
    package let waiting: Int
    /// How it keeps the ledger with others, a word; "" for one that does not.
    package let ledger: String
    /// Classes of builds that it works for, and how many of their stages fit beside each other. Empty: all of them.
    package let classSlots: [ClassSlots]
    /// `host:port` of its listener for locks; "" without one.
    package let locksAddress: String
    /// Those that it has for Stapel stages.
    package var interpreters: Capabilities = []
    package var platforms: PlatformSupport?
    /// Of a stopping node: the peer that has taken over the results of its running builds; "" before that.
    package var successor = ""
    /// Why its host cannot run steps; "" for a healthy node.
    package var fault = ""
    /// Of its dashboard; "" if other hosts cannot reach it.
    package var dashboardURL = ""
    /// It answers a `StepQuery` that `asksRemoteCache`.
    package var hasRemoteCache = false
    /// The keys of a class, such as `memory`, that it cannot enforce. It has no slots for a class that sets one.
    package var unenforced: [String] = []

    /// Stages of a class that it runs at once.
    package func slots(of buildClass: String) -> Int {
        classSlots.first { $0.buildClass == buildClass }.map { min($0.slots, slots) }
            ?? (classSlots.isEmpty ? slots : 0)
    }

    /// Orders that take slots of a class, whoever gave them and of whatever class they are: those that don't fit in the slots
    /// which the class can't use. No more than there can be, whatever the node says.
    package func orders(inSlotsOf buildClass: String) -> Int {
        let orders = min(running, NodeInfo.waitersMax) + min(waiting, NodeInfo.waitersMax)
        return max(orders - (slots - slots(of: buildClass)), 0)
    }

    /// Why it takes no stages of a class; nil when it does.
    package func refusal(of buildClass: String) -> String? {
        if isDraining { return "it is draining" }
        if !fault.isEmpty { return "it is unhealthy: \(fault)" }
        if slots == 0 { return "it has no slots" }
        if isFull { return "its disk is full" }
        guard slots(of: buildClass) == 0 else { return nil }
        let isKnown = classSlots.contains { $0.buildClass == buildClass }
        let cause = isKnown && !unenforced.isEmpty ? ": it cannot limit \(unenforced.joined(separator: " and "))" : ""
        return "it does not build class \(buildClass)\(cause)"
    }

    package init(
        name: String, version: String, zone: String, peerAddress: String, registryAddress: String, slots: Int,
        transfers: Int, memoryBytes: Int64?, isDraining: Bool, isFull: Bool = false, running: Int, waiting: Int,
        ledger: String = "", classSlots: [ClassSlots] = [], locksAddress: String = ""
    ) {
        self.name = name
        self.version = version
        self.zone = zone
        self.peerAddress = peerAddress
        self.registryAddress = registryAddress
        self.slots = slots
        self.transfers = transfers
        self.memoryBytes = memoryBytes
        self.isDraining = isDraining
        self.isFull = isFull
        self.running = running
        self.waiting = waiting
        self.ledger = ledger
        self.classSlots = classSlots
        self.locksAddress = locksAddress
    }
}

/// How many stages of a class of builds a node's memory has room for.
package struct ClassSlots: Hashable, Sendable {
    package let buildClass: String
    package let slots: Int

    package init(buildClass: String, slots: Int) {
        self.buildClass = buildClass
        self.slots = slots
    }
}

package struct MemberRow: Hashable, Sendable {
    package enum State: UInt8, Sendable {
        case alive = 1
        case suspect = 2
        case dead = 3
        case left = 4
    }

    package let name: String
    package let peerAddress: String
    package let zone: String
    package let state: State
    package let incarnation: UInt64
    package let slots: Int
    package let isDraining: Bool

    package init(
        name: String, peerAddress: String, zone: String, state: State, incarnation: UInt64, slots: Int,
        isDraining: Bool = false
    ) {
        self.name = name
        self.peerAddress = peerAddress
        self.zone = zone
        self.state = state
        self.incarnation = incarnation
        self.slots = slots
        self.isDraining = isDraining
    }
}

package struct MemberRows: Hashable, Sendable {
    package let rows: [MemberRow]

    package init(rows: [MemberRow]) { self.rows = rows }
}

extension NodeInfo: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, name)
        fields.text(2, version)
        fields.text(3, zone)
        fields.text(4, peerAddress)
        fields.text(5, registryAddress)
        fields.count(6, slots)
        fields.count(7, transfers)
        fields.count(8, present: memoryBytes)
        fields.flag(9, isDraining)
        fields.count(10, running)
        fields.count(11, waiting)
        fields.text(12, ledger)
        fields.flag(13, isFull)
        fields.messages(14, classSlots)
        fields.text(15, locksAddress)
        fields.count(16, interpreters.rawValue)
        fields.message(17, platforms)
        fields.text(18, successor)
        fields.text(19, fault)
        fields.text(20, dashboardURL)
        fields.flag(21, hasRemoteCache)
        fields.text(22, unenforced.joined(separator: ","))
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        name = try fields.nodeName(1, "name")
        version = try fields.text(2, "version", max: WireName.nodeBytesMax)
        zone = try fields.text(3, "zone", max: WireName.nodeBytesMax)
        peerAddress = try fields.text(4, "peerAddress", max: WireName.addressBytesMax)
        registryAddress = try fields.text(5, "registryAddress", max: WireName.addressBytesMax)
        slots = try fields.count(6, "slots")
        transfers = try fields.count(7, "transfers")
        memoryBytes = try fields.optionalCount(8, "memoryBytes")
        isDraining = try fields.flag(9, "isDraining")
        running = try fields.count(10, "running")
        waiting = try fields.count(11, "waiting")
        ledger = try fields.text(12, "ledger", max: WireName.nodeBytesMax)
        isFull = try fields.flag(13, "isFull")
        classSlots = try fields.messages(14, "classSlots")
        locksAddress = try fields.text(15, "locksAddress", max: WireName.addressBytesMax)
        interpreters = Capabilities(rawValue: try fields.count(16, "interpreters")).intersection(.interpreters)
        platforms = try fields.optionalMessage(17, "platforms")
        successor = try fields.text(18, "successor", max: WireName.nodeBytesMax)
        fault = try fields.text(19, "fault")
        dashboardURL = try fields.text(20, "dashboardURL")
        hasRemoteCache = try fields.flag(21, "hasRemoteCache")
        unenforced = try fields.text(22, "unenforced", max: WireName.addressBytesMax).split(separator: ",").map(
            String.init)
    }
}

extension ClassSlots: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, buildClass)
        fields.count(2, slots)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        buildClass = try fields.text(1, "buildClass", max: WireName.nodeBytesMax)
        slots = try fields.count(2, "slots")
    }
}

extension MemberRow: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, name)
        fields.text(2, peerAddress)
        fields.text(3, zone)
        fields.count(4, state.rawValue)
        fields.number(5, incarnation)
        fields.count(6, slots)
        fields.flag(7, isDraining)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        name = try fields.nodeName(1, "name")
        peerAddress = try fields.text(2, "peerAddress", max: WireName.addressBytesMax)
        zone = try fields.text(3, "zone", max: WireName.nodeBytesMax)
        state = try fields.choice(4, "state")
        incarnation = try fields.number(5, "incarnation")
        slots = try fields.count(6, "slots")
        isDraining = try fields.flag(7, "isDraining")
    }
}

extension MemberRows: Message {
    package func write(to fields: inout FieldWriter) { fields.messages(1, rows) }

    package init(from fields: inout FieldReader) throws(MessageError) { rows = try fields.messages(1, "rows") }
}

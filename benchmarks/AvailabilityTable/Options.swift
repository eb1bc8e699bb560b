// What AvailabilityTable is asked for on its command line.
import Gossip

struct Options {
    static let help = """
        AvailabilityTable [--sizes 10,30,100] [--seconds 20] [--held 100] [--gained 1] [--loss 0] [--picture FILE.svg]

          --sizes    nodes of each mesh: 2 to \(Timing.membersMax)
          --seconds  virtual, of the idle mesh and of the busy one: 1 to \(secondsMax); "inf" is what took longer
          --held     things that each node holds from the beginning, 1 or more
          --gained   things that each node gets in a second of the busy mesh; 0 leaves that out ("none")
          --loss     percent of packets that are lost: 0 to 99
          --picture  where the table is drawn

        At the end a node holds at most \(AvailabilityLimits.namesMax) things, and all together \(AvailabilityLimits.beliefsMax): beyond that nodes forget.
        Each node knows of each other one, so memory and time grow with the square of the nodes: some 300 bytes for each two of
        them, 7 GB for 5,000 nodes. Names are no part of that: those who know the same of a node share it. The busy mesh takes
        longest.
        """

    private static let secondsMax = 3600

    private(set) var sizes = [10, 30, 100]
    private(set) var seconds = 20
    private(set) var held = 100
    private(set) var gained = 1
    private(set) var lossPercent = 0
    private(set) var picture: String?

    /// Nil when there is something that `help` does not name.
    init?(_ arguments: some Sequence<String>) {
        var rest = arguments.makeIterator()
        while let argument = rest.next() {
            guard let value = rest.next() else { return nil }
            switch argument {
            case "--sizes": sizes = value.split(separator: ",").map { Int($0) ?? 0 }
            case "--seconds": seconds = Int(value) ?? 0
            case "--held": held = Int(value) ?? 0
            case "--gained": gained = Int(value) ?? -1
            case "--loss": lossPercent = Int(value) ?? -1
            case "--picture": picture = value
            default: return nil
            }
        }
        guard isWithinLimits else { return nil }
    }

    private var isWithinLimits: Bool {
        let namesMax = AvailabilityLimits.namesMax
        guard (1...Self.secondsMax).contains(seconds), (1...namesMax).contains(held), (0...namesMax).contains(gained),
            (0...99).contains(lossPercent)
        else { return false }
        let names = held + gained * (AvailabilityRow.warmUpSeconds + seconds)
        return names <= namesMax
            && sizes.allSatisfy { (2...Timing.membersMax).contains($0) && $0 * names <= AvailabilityLimits.beliefsMax }
    }
}

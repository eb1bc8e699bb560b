// Prints how membership does as the mesh grows, as tables and a picture: MembershipTable [--quick] [--sizes 10,100] [--picture FILE].
import Foundation
import Gossip
import GrowthTables
import MembershipSimulation

@main
struct MembershipTable {
    static func main() throws {
        let options = Options(CommandLine.arguments.dropFirst())
        if !options.isFaultsOnly { try printGrowth(options) }
        say("\nFalse deaths: \(options.seconds) s, nobody dies.\n")
        say(FaultRow.header)
        for size in options.sizes {
            for fault in Fault.all where fault.percent <= options.percentMax {
                let row = FaultRow(
                    size: size, fault: fault, seconds: options.seconds, isCompared: !options.isLifeguardOnly)
                say(row.line)
            }
        }
    }

    private static func printGrowth(_ options: Options) throws {
        say("Growth: no faults but \(options.kills) nodes killed one after the other; seconds are virtual.\n")
        say(GrowthRow.header)
        var rows: [GrowthRow] = []
        for size in options.sizes {
            for usesLifeguard in [true, false] {
                let row = GrowthRow(size: size, usesLifeguard: usesLifeguard, kills: options.kills)
                say(row.line)
                if usesLifeguard { rows.append(row) }
            }
        }
        if let file = options.picture {
            try Picture(rows).svg.write(toFile: file, atomically: true, encoding: .utf8)
        }
    }
}

struct Options {
    var sizes = [10, 30, 100]
    var kills = 5
    var seconds = 120
    /// Faults of more percent are left out.
    var percentMax = 20
    var isFaultsOnly = false
    /// Faults without the comparison: plain SWIM with thousands of nodes has the most news, and takes longest.
    var isLifeguardOnly = false
    var picture: String?

    init(_ arguments: some Sequence<String>) {
        var rest = arguments.makeIterator()
        while let argument = rest.next() {
            switch argument {
            case "--quick":
                sizes = [10, 30, 100]
                kills = 2
                seconds = 60
            case "--sizes": sizes = (rest.next() ?? "").split(separator: ",").compactMap { Int($0) }
            case "--kills": kills = rest.next().flatMap { Int($0) } ?? kills
            case "--seconds": seconds = rest.next().flatMap { Int($0) } ?? seconds
            case "--percent-max": percentMax = rest.next().flatMap { Int($0) } ?? percentMax
            case "--growth-only": percentMax = -1
            case "--faults-only": isFaultsOnly = true
            case "--lifeguard-only": isLifeguardOnly = true
            case "--picture": picture = rest.next()
            default:
                print(
                    "MembershipTable [--quick] [--sizes 10,100] [--kills N] [--seconds N] [--percent-max N] [--growth-only] [--faults-only] [--lifeguard-only] [--picture FILE]"
                )
                exit(2)
            }
        }
    }
}

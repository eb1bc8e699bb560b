// Prints how availability does as the mesh grows, as a table and a picture: AvailabilityTable [--sizes 10,100] [--picture FILE].
import Foundation
import GrowthTables

@main
struct AvailabilityTable {
    static func main() throws {
        guard let options = Options(CommandLine.arguments.dropFirst()) else {
            say(Options.help)
            exit(2)
        }
        say("\(options.held) things on each node, \(options.gained) more a second while busy; seconds are virtual.\n")
        say(AvailabilityRow.header)
        var rows: [AvailabilityRow] = []
        for size in options.sizes {
            let row = AvailabilityRow(size: size, options)
            say(row.line)
            rows.append(row)
        }
        if let file = options.picture {
            try Picture(rows).svg.write(toFile: file, atomically: true, encoding: .utf8)
        }
    }
}

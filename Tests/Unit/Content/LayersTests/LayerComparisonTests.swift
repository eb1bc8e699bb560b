// Differences between layers are found file by file, and times are none.
import Foundation
import Layers
import SystemPackage
import Testing

@Suite(Privilege.trait) struct `Comparing layers` {
    /// The same files in two folders, `one` and `other`.
    private func pair() throws -> Scratch {
        let scratch = try Scratch()
        for side in ["one", "other"] {
            try scratch.makeDirectory("\(side)/etc")
            try scratch.makeDirectory("\(side)/srv/deep")
            try scratch.write("\(side)/etc/name", "shop")
            try scratch.write("\(side)/srv/deep/data", String(repeating: "x", count: 600_000))
            try run("/bin/ln", "-s", "/etc/name", scratch["\(side)/link"].string)
            try run("/usr/bin/mkfifo", scratch["\(side)/pipe"].string)
            try scratch.whiteout("\(side)/gone")
        }
        return scratch
    }

    private func differences(_ scratch: Scratch) throws -> [FileDifference] {
        try LayerComparison.differences(of: scratch["one"], scratch["other"]).first
    }

    @Test func `times are no difference`() throws {
        let scratch = try pair()
        try run("/usr/bin/touch", "-d", "2001-01-01", scratch["other/etc/name"].string, scratch["other/srv"].string)
        #expect(try differences(scratch).isEmpty)
    }

    @Test func `each aspect has its name`() throws {
        let scratch = try pair()
        try scratch.write("other/etc/name", "ship")
        try scratch.write("other/srv/deep/data", String(repeating: "x", count: 599_999))
        try scratch.write("one/early", "")
        try scratch.write("other/late", "")
        try run("/bin/ln", "-sfn", "/etc/other", scratch["other/link"].string)
        try run("/bin/rm", scratch["other/gone"].string)
        try scratch.write("other/gone", "back")
        try run("/bin/chmod", "700", scratch["other/srv"].string)
        try run("/bin/chmod", "755", scratch["one/srv"].string)
        try run("/bin/chown", "7:8", scratch["other/pipe"].string)
        try scratch.setAttribute("other/srv/deep", "user.note", Array("x".utf8))
        #expect(
            try differences(scratch) == [
                FileDifference(#""early""#, .onlyFirst),
                FileDifference(#""gone""#, .kind),
                FileDifference(#""late""#, .onlySecond),
                FileDifference(#""link""#, .link(to: #""/etc/name""#, #""/etc/other""#)),
                FileDifference(#""pipe""#, .owner("0:0", "7:8")),
                FileDifference(#""etc/name""#, .contents(at: 2)),
                FileDifference(#""srv/""#, .permissions(0o755, 0o700)),
                FileDifference(#""srv/deep/""#, .attributes),
                FileDifference(#""srv/deep/data""#, .size(600_000, 599_999)),
            ])
    }

    @Test func `a byte far inside a file is found`() throws {
        let scratch = try pair()
        try scratch.write("other/srv/deep/data", String(repeating: "x", count: 599_999) + "y")
        #expect(try differences(scratch) == [FileDifference(#""srv/deep/data""#, .contents(at: 599_999))])
    }

    @Test func `many are counted, and some kept`() throws {
        let scratch = try pair()
        for number in 0..<50 { try scratch.write("one/file-\(number)", "") }
        let found = try LayerComparison.differences(of: scratch["one"], scratch["other"])
        #expect(found.count == 50)
        #expect(found.first.count == LayerDifferences.keptMax)
    }
}

// Reading /etc/subuid and /etc/subgid.
import Testing

@testable import Linux

@Suite struct `A map of subordinate IDs` {
    private func map(_ text: String) throws(HostProblem) -> IDMap {
        let user = UserAccount(id: 1000, group: 1000, name: "ann", home: "/home/ann")
        return try IDMap(own: 1000, user: user, text: text, path: "/etc/subuid")
    }

    @Test func `has the user as 0, and the ranges of that name or ID after it`() throws {
        let map = try map("# note\nanne:1:5\nann:100000:65536\n\nbob:165536:65536\n1000:300000:10")
        #expect(map.words.joined(separator: " ") == "0 1000 1 1 100000 65536 65537 300000 10")
        #expect(map.count == 65_547)
    }

    @Test func `of the kernel is sorted, and ends before the first ID that it leaves out`() {
        let map = IDMap(ofKernel: "         1     100000        10\n         0       1000          1\n  20 5 5\n")
        #expect(map.words.joined(separator: " ") == "0 1000 1 1 100000 10")
    }

    @Test func `skips repeated ranges and invalid lines`() throws {
        let map = try map("ann:x:1\nann:100000:10\n1000:100000:10\nann:100009:10\n")
        #expect(map.words.joined(separator: " ") == "0 1000 1 1 100000 10")
    }

    @Test(arguments: [
        "ann", "ann:1", "ann:5000:0", "ann:5000:-1", "ann:5000:1:1", "ann:4294967290:10", "ann:990:20",
        "ann:5000:10\r", "ann: 5000:10",
    ])
    func `names the line of the user's only range when that is invalid`(line: String) {
        let problem = #expect(throws: HostProblem.self) { try map("bob:1:1\n\(line)\n") }
        #expect(problem?.cause == "/etc/subuid:2: invalid range of subordinate IDs")
    }

    @Test func `says how to get a range`() {
        let problem = #expect(throws: HostProblem.self) { try map("") }
        #expect(problem?.cure.contains("usermod --add-subuids") == true)
    }

    @Test func `stays within the page that the kernel takes`() throws {
        let map = try map((1...500).map { "ann:\(3_000_000_000 + $0 * 1_000_000):1000000\n" }.joined())
        #expect(map.extents.count == IDMap.rangesMax + 1)
        #expect(map.words.joined(separator: " ").utf8.count < 4_096)
    }
}

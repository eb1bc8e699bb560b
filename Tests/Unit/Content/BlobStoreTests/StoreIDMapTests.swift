// Under which subordinate IDs the files of a rootless store keep their owners.
import Testing

@testable import BlobStore

@Suite struct `The ID map of a store` {
    private func map(_ users: String, _ groups: String = "1 100000 65536") throws -> StoreIDMap {
        try #require(StoreIDMap(text: "weft id-map 1\nuid 0 1000 1 \(users)\ngid 0 1000 1 \(groups)\n"))
    }

    @Test func `is written as it is read`() throws {
        #expect(try map("1 5000 10").text == "weft id-map 1\nuid 0 1000 1 1 5000 10\ngid 0 1000 1 1 100000 65536\n")
    }

    @Test(arguments: [
        ("1 5000 10", true), ("1 5000 11", true), ("1 5000 10 11 9000 5", true), ("1 5000 9", false),
        ("1 5001 10", false), ("1 9000 5 6 5000 10", false), ("", false),
    ])
    func `may only grow at its end`(ranges: String, isCompatible: Bool) throws {
        #expect(try map(ranges).extends(map("1 5000 10")) == isCompatible)
        #expect(try map("1 7 1", ranges).extends(map("1 7 1", "1 5000 10")) == isCompatible)
    }

    @Test(arguments: [
        "", "weft id-map 2\nuid 0 1 1\ngid 0 1 1\n", "weft id-map 1\nuid\ngid\n", "weft id-map 1\nuid 0 1 1\n",
    ])
    func `of another version or with missing parts is not read`(text: String) {
        #expect(StoreIDMap(text: text) == nil)
    }
}

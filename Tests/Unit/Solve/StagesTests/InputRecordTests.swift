// The text of an input record, which stays in repos, and the labels that count as no record.
import Digests
import Stages
import Testing

@Suite struct `An input record` {
    private static let digest = StageDigest(of: ["stage"])
    private static let (inputs, base) = (BlobDigest(of: [1]), BlobDigest(of: [2]))
    private static let plain = "version=1 stage=\(digest.hex) inputs=sha256:\(inputs.hex)"

    private func read(_ text: String) -> InputRecord? {
        InputRecord(labels: ["weft.input-record": text], of: Self.digest)
    }

    @Test func `is written and read in its stored form`() {
        let plain = InputRecord(digest: Self.digest, base: nil, inputs: Self.inputs)
        let full = InputRecord(digest: Self.digest, base: Self.base, inputs: Self.inputs, supersedes: 0)
        for (record, text) in [(plain, Self.plain), (full, Self.plain + " base=sha256:\(Self.base.hex) supersedes=0")] {
            #expect(record.text == text)
            #expect(read(text) == record)
        }
    }

    @Test func `may have unknown fields, and its fields in any order`() {
        let text = "later=a=b " + Self.plain.split(separator: " ").reversed().joined(separator: " ")
        #expect(read(text) == InputRecord(digest: Self.digest, base: nil, inputs: Self.inputs))
    }

    @Test func `is none when it is absent or inherited from another stage`() {
        #expect(InputRecord(labels: [:], of: Self.digest) == nil)
        #expect(InputRecord(labels: [InputRecord.label: Self.plain], of: StageDigest(of: ["child"])) == nil)
    }

    @Test(arguments: ["version=0", "version=2", "version=11", "version=", "other=1"])
    func `is none in another version`(field: String) {
        #expect(read(field + Self.plain.dropFirst("version=1".count)) == nil)
    }

    @Test(arguments: [" word", " supersedes=", " supersedes=-1", " supersedes=99999999999999999999", "0", "\n"])
    func `is none with a malformed field`(suffix: String) {
        #expect(read(Self.plain + suffix) == nil)
    }

    @Test func `is none when it is cut short`() {
        for count in 0..<Self.plain.count { #expect(read(String(Self.plain.prefix(count))) == nil, "\(count)") }
    }
}

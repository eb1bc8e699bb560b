// The files of an SBOM scanner.
import Images
import Testing

@testable import DockerOutputs

@Suite struct `A scanner's statement` {
    private func predicate(_ members: String) -> String? {
        let text = #"{"predicateType":"https://spdx.dev/Document",\#(members)}"#
        return (try? ScanResult.statement(Array(text.utf8), named: "a")).map {
            String(decoding: $0.predicate.bytes, as: UTF8.self)
        }
    }

    @Test func `keeps its predicate byte for byte`() {
        let document = #"{ "a": ["}\"\\", 1.50, null], "predicate": {} }"#
        #expect(
            predicate(#""x":"predicate","subject":[{"predicate":{}}], "predicate" : \#(document),"y":{}"#) == document)
    }

    @Test(arguments: [#""a":{}"#, #""predicate":[]"#, #""predicate":{"a":}"#, #""predicate":{}} {"#])
    func `needs a predicate that is an object`(members: String) { #expect(predicate(members) == nil) }
}

// A page counts as a range of tags only if none can be missing, however the registry reads `last` and `n`.
import TestSupport
import Testing

@testable import Registry

@Suite struct `A range of tags` {
    enum Behaviour: CaseIterable {
        case exact, repeatsLast, skipsAfterUnknownLast, restartsAfterUnknownLast, ignoresLast, cutsPagesSilently

        func page(of tags: [String], after last: String?) -> (names: [String], hasLink: Bool) {
            let start = last.map { last in tags.count { $0 < last } } ?? 0
            let isKnown = last.map(tags.contains) ?? false
            let skipped =
                switch self {
                case .exact, .cutsPagesSilently: start + (isKnown ? 1 : 0)
                case .repeatsLast: start
                case .skipsAfterUnknownLast: last == nil ? 0 : start + 1
                case .restartsAfterUnknownLast: isKnown ? start + 1 : 0
                case .ignoresLast: 0
                }
            let (rest, size) = (tags.dropFirst(skipped), self == .cutsPagesSilently ? 10 : TagRange.pageSize)
            return (Array(rest.prefix(size)), self == .exact && rest.count > size)
        }
    }

    @Test(arguments: Behaviour.allCases) func `is whole or unknown while tags come and go`(behaviour: Behaviour) {
        var random = SeededNumbers(seed: 1)
        func tags(_ count: Int, _ prefix: String? = nil) -> [String] {
            (0..<count).map { _ in
                (prefix ?? "\(Int.random(in: 12..<48, using: &random))-") + "\(Int.random(in: 0..<999, using: &random))"
            }
        }
        var answered = 0
        for number in 0..<360 {
            let (known, prefix) = (Set(tags(120)).sorted(), "\(10 + number % 40)-")
            let kept = known.filter { _ in Int.random(in: 0..<10, using: &random) >= [0, 2, 8][number / 120] }
            let present = Set(kept + tags(10) + tags([0, 2, 60][number % 3], prefix)).sorted()
            let range = TagRange(prefix: prefix, known: known)
            let page = behaviour.page(of: present, after: range.last)
            guard let found = range.tags(in: page.names, hasLink: page.hasLink) else { continue }
            #expect(found == present.filter { $0.hasPrefix(prefix) })
            answered += 1
        }
        #expect(answered > (behaviour == .ignoresLast ? 5 : 100))
    }

    @Test func `is unknown from a page that is out of order, or ends before a known tag`() {
        let range = TagRange(prefix: "m", known: ["a", "b", "c", "d", "z"])
        #expect(range.tags(in: ["b", "m1", "z"], hasLink: true) == ["m1"])
        #expect(range.tags(in: ["c", "b", "z"], hasLink: false) == nil)
        #expect(range.tags(in: ["b", "m1"], hasLink: false) == nil)
    }
}

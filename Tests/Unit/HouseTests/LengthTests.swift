// Limits the size of types. Moving code into an extension does not make a type smaller; moving it into a new type does.
import Foundation
import Testing

@Suite struct `Lengths` {
    /// Lines of code, as `TypeSizes` counts them.
    static let linesMax = 300
    /// The types that are above the limit, with their sizes. Do not add one or raise a size.
    static let oversized: [String: Int] = [
        "DockerfileStages.DockerfileLowering": 798,
        "Gossip.Swim": 616,
        "HTTP2.HTTP2Session": 349,
        "Registry.RegistryClient": 999,
        "Scheduling.Scheduler": 1024,
        "Solver.BuildMachine": 1_663,
        "Templates.TemplateEvaluator": 401,
        "Templates.TemplateParser": 308,
        "VoterSupervisor.NodeLedger": 491,
    ]
    static let sizes = TypeSizes.of(SourceTree.sources)

    @Test func `of types stay within the limit, or within their listed size`() {
        #expect(Self.sizes.count > 1000, "the repository was not found")
        for (name, size) in Self.sizes.sorted(by: { $0.key < $1.key }) {
            #expect(
                size <= Self.oversized[name] ?? Self.linesMax,
                "\(name) has \(size) lines of code: move one of its jobs into a type with private state")
        }
    }

    /// Otherwise a type could grow back to its listed size.
    @Test func `of listed types are lowered when the types shrink`() {
        for (name, listed) in Self.oversized {
            let size = Self.sizes[name, default: 0]
            #expect(size > Self.linesMax, "\(name) is within the limit: remove it from the list")
            #expect(size >= listed, "\(name) has \(size) lines of code: list that size")
        }
    }

    @Test func `count extensions in all modules, and nested types apart`() {
        let files = [
            "Sources/Base/Low/Cart.swift": """
            // A comment.
            package final class Cart<Item>:
                Sendable
            {
                class func make() {}

                /// A comment.
                enum Wheel { case left }
                private struct Load: Sendable {
                    let text = "struct Text { // }"
                }
            }
            func free() {}
            """,
            "Sources/Base/Low/Cart+Roll.swift": """
            extension Cart where Item: Equatable {
                func roll() {
                }
            }
            extension Cart.Load {}
            """,
            "Sources/Mesh/High/Cart+Pull.swift": """
            import Low
            @MainActor extension Cart: Pulled {}
            extension String {}
            """,
            "Sources/Mesh/Other/Cart.swift": "import Low\nstruct Cart {}",
        ]
        let sizes = TypeSizes.of(files.map { SourceFile(path: $0, lines: $1.components(separatedBy: "\n")) })
        #expect(
            sizes == [
                "Low.Cart": 10, "Low.Cart.Wheel": 1, "Low.Cart.Load": 4, "Sources/Base/Low/Cart.swift": 1,
                "High.String": 1, "Sources/Mesh/High/Cart+Pull.swift": 1, "Other.Cart": 1,
                "Sources/Mesh/Other/Cart.swift": 1,
            ])
    }
}

// Collects the inputs of the digest by which werf 3 finds a built image (Digests.md#anchors).
package import Digests
package import Images
package import Stages

/// The formula is that of `collectHolisticInputs` in werf 3.17's pkg/build/build_phase.go.
package struct AnchorInputs: Sendable {
    package static let stageName = "anchor"
    private static let cacheVersion = "2.0"
    /// werf 3.8 and later end the inputs of a Dockerfile and of a git mapping with this word.
    package static let lfsMark = "git-lfs-v1"

    private let head: [DigestRuleInput]
    private var links: Set<String> = []
    private var values: [String] = []
    private var stages: [DigestRuleInput] = []

    /// - Parameter isHostDefault: nothing names the platform, so werf takes the host's, and spells arm64 with its variant.
    package init(platform: Platform, isHostDefault: Bool, compression: LayerCompression?) {
        let name = platform.description + (isHostDefault && platform.description == "linux/arm64" ? "/v8" : "")
        head =
            [Self.input("cache version", Self.cacheVersion), Self.input("platform", name)]
            + (compression.map { [Self.input("compression", "layer-compression:v1=\($0)")] } ?? [])
    }

    /// Adds an image that is built first: a base, the source of an import, a dependency or a stage of a staged image.
    package mutating func add(image: String, anchor: StageDigest) { links.insert("dependency:\(image):\(anchor.hex)") }

    package mutating func add(base image: String) { links.insert("baseImage:\(image)") }

    package mutating func add(argument: String, placeholder: String) {
        links.insert("dependencyArg:\(argument):\(placeholder)")
    }

    /// Adds what a dependency gives to a build argument or to a variable.
    package mutating func add(
        value: String, of image: String, _ type: Dependency.ImportType, argument: String = "", variable: String = ""
    ) {
        values.append("dependencyValue:\(image):\(type.rawValue):\(argument):\(variable):\(value)")
    }

    package mutating func add(stage name: String, hash: String) { stages.append(Self.input(name, "\(name):\(hash)")) }

    /// - Parameter inputs: have only texts.
    package mutating func add(stage name: String, _ inputs: [DigestRuleInput]) {
        add(stage: name, hash: JoinedHash.sha256(inputs.flatMap(\.texts)))
    }

    /// The words of these inputs are hashed directly.
    package var inputs: [DigestRuleInput] {
        let sorted = (links + values).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        return head + sorted.map { Self.input(String($0.prefix { $0 != ":" }), $0) } + stages
    }

    package var digest: StageDigest { StageDigest(of: inputs.flatMap(\.texts)) }

    private static func input(_ label: String, _ text: String) -> DigestRuleInput {
        DigestRuleInput(label, words: [.text(text)])
    }
}

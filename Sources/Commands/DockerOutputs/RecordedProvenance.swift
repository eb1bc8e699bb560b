// The provenance that a build's history and its metadata file have, whatever its outputs have.
import CommandSupport
package import Images

/// It holds build arguments and labels only if the build asks for `mode=max`.
package struct RecordedProvenance: Sendable {
    package struct Predicate: Sendable {
        /// Nil for the only platform of a build.
        package let platform: Platform?
        package let type: String
        package let bytes: [UInt8]
    }

    private static let metadataKey = "buildx.build.provenance"

    private let build: BuildOutput.Build
    private let facts: BuildFacts

    init(_ build: BuildOutput.Build, facts: BuildFacts) {
        self.build = build
        self.facts = facts
    }

    private var request: ProvenanceRequest { build.provenance ?? ProvenanceRequest() }

    /// The options of `dockerfile.v0`, without those that may hold a password.
    package var attributes: [String: String] { Provenance(request, facts: facts).attributes }

    package var predicates: [Predicate] {
        statements(request).map { Predicate(platform: $0, type: $1.predicateType, bytes: $1.predicate.bytes) }
    }

    /// The members of `--metadata-file`. buildx writes version 0.2 there.
    ///
    /// - Parameter mode: `BUILDX_METADATA_PROVENANCE`.
    func metadata(mode: String) -> [String: CanonicalJSON] {
        guard mode != "disabled", BooleanText.value(mode) != false else { return [:] }
        var request = request
        request.version = .v02
        var members: [String: CanonicalJSON] = [:]
        for (platform, statement) in statements(request) {
            guard case .object(let predicate) = statement.predicate else { continue }
            members[Self.metadataKey + (platform.map { "/\($0)" } ?? "")] = .object(
                predicate.filter { mode == "max" || !["buildConfig", "metadata"].contains($0.key) })
        }
        return members
    }

    private func statements(_ request: ProvenanceRequest) -> [(Platform?, Statement)] {
        let provenance = Provenance(request, facts: facts)
        return build.platforms.map { (build.isMultiPlatform ? $0 : nil, provenance.statement(for: $0, layers: [])) }
    }
}

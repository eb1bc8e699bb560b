// The provenance that a client asks for in the options of `dockerfile.v0` (BuildKit, frontend/attestations/parse.go).
import CommandSupport
import Dockerfiles
import GoCompat

struct ProvenanceRequest: Equatable, Sendable {
    /// Only for outputs where it changes nothing that the user sees: buildx's default.
    private(set) var isInlineOnly = false
    private(set) var builderID = ""
    /// The user's own claim.
    private(set) var isReproducible = false
    /// They hold only if the provenance is written somewhere.
    private(set) var warnings: [String] = []

    /// The later wins: buildx adds its default `attest:provenance` whatever the build arguments are.
    private static let prefixes = ["attest:", "build-arg:BUILDKIT_ATTEST_"]

    /// Nil when none is asked for. Refuses every other type of attestation.
    init?(options: [String: String]) throws(UsageError) {
        var texts: [String: String] = [:]
        for prefix in Self.prefixes {
            for (key, text) in options where key.hasPrefix(prefix) {
                texts[key.dropFirst(prefix.count).lowercased()] = text
            }
        }
        var wanted: [String: String]?
        for (type, text) in texts.sorted(by: { $0.key < $1.key }) {
            guard let record = text.isEmpty ? [] : DockerValues.fields(text) else {
                throw UsageError("--attest type=\(type): its attributes are not valid CSV: write KEY=VALUE,KEY=VALUE")
            }
            var attributes = Dictionary(record.map { ($0.key, $0.value ?? "") }) { $1 }
            if try Self.flag("disabled", taking: &attributes, of: type) { continue }
            guard type == "provenance" else {
                throw UsageError(
                    "--attest type=\(type) is not supported, since weft attests provenance only: remove it"
                        + (type == "sbom" ? " or pass --sbom=false, and scan the pushed image with syft" : ""))
            }
            wanted = attributes
        }
        guard let wanted else { return nil }
        try read(wanted)
    }

    /// The same from `--attest` and its shorthand `--provenance`, which is a boolean or attributes.
    init?(_ flags: OutputFlags) throws(UsageError) {
        let shorthand = flags.provenance.map { "type=provenance," + (goBool($0).map { "disabled=\(!$0)" } ?? $0) }
        var options: [String: String] = [:]
        for text in flags.attestations + [shorthand].compactMap(\.self) {
            guard let type = DockerValues.fields(text)?.last(where: { $0.key == "type" })?.value else {
                throw UsageError("--attest \(text): expected type=provenance[,KEY=VALUE]")
            }
            options["attest:" + type] = text
        }
        try self.init(options: options)
    }

    private mutating func read(_ attributes: [String: String]) throws(UsageError) {
        var rest = attributes
        let place = "--attest type=provenance"
        rest["type"] = nil
        isInlineOnly = try Self.flag("inline-only", taking: &rest)
        isReproducible = try Self.flag("reproducible", taking: &rest)
        builderID = rest.removeValue(forKey: "builder-id") ?? ""
        if let version = rest.removeValue(forKey: "version"), version != "v1" {
            throw UsageError("\(place): version=\(version) is not supported, since weft writes SLSA v1: remove it")
        }
        if try Self.flag("complete-materials", taking: &rest) {
            throw UsageError(
                "\(place): complete-materials is not supported, since weft does not record RUN's downloads: remove it")
        }
        switch rest.removeValue(forKey: "mode") {
        case nil, "min"?: break
        case "max"?, "full"?:
            warnings.append("\(place): mode=max is written as mode=min, without build arguments, steps and Dockerfile")
        case let mode?: throw UsageError("\(place): mode=\(mode) is unknown: use min or max")
        }
        guard !rest.isEmpty else { return }
        warnings.append("\(place): these attributes are ignored: " + rest.keys.sorted().joined(separator: ", "))
    }

    private static func flag(
        _ key: String, taking attributes: inout [String: String], of type: String = "provenance"
    ) throws(UsageError) -> Bool {
        guard let text = attributes.removeValue(forKey: key) else { return false }
        guard let value = goBool(text) else {
            throw UsageError("--attest type=\(type): \(key)=\(text) is not a boolean: write true or false")
        }
        return value
    }
}

// The attestations that a client asks for in the options of `dockerfile.v0` (BuildKit, frontend/attestations/parse.go).

import CommandSupport
import Dockerfiles
import GoCompat
import Images
import Stages

struct AttestationRequest: Sendable {
    private(set) var provenance: ProvenanceRequest?
    private(set) var scanner: SBOMScanner?

    /// The later wins: buildx adds its default `attest:provenance` whatever the build arguments are.
    private static let prefixes = ["attest:", "build-arg:BUILDKIT_ATTEST_"]

    init(options: [String: String]) throws(UsageError) {
        var texts: [String: String] = [:]
        for prefix in Self.prefixes {
            for (key, text) in options where key.hasPrefix(prefix) {
                texts[key.dropFirst(prefix.count).lowercased()] = text
            }
        }
        for (type, text) in texts.sorted(by: { $0.key < $1.key }) {
            var attributes = try AttestationAttributes(text, of: type)
            if try attributes.takeFlag("disabled") { continue }
            switch type {
            case "provenance": provenance = try ProvenanceRequest(attributes)
            case "sbom":
                let image = attributes.take("generator") ?? SBOMScanner.defaultImage
                do { _ = try ImageReference(image) } catch {
                    throw UsageError("\(attributes.place): generator: \(error)")
                }
                scanner = SBOMScanner(image: image, parameters: attributes.rest)
            default: throw UsageError("\(attributes.place) is not supported: use provenance or sbom")
            }
        }
    }

    /// The same from `--attest` and its shorthands `--provenance` and `--sbom`, which are a boolean or attributes.
    init(_ flags: OutputFlags) throws(UsageError) {
        let shorthands = [("provenance", flags.provenance), ("sbom", flags.sbom)].compactMap { type, text in
            text.map { "type=\(type)," + (goBool($0).map { "disabled=\(!$0)" } ?? $0) }
        }
        var options: [String: String] = [:]
        for text in flags.attestations + shorthands {
            guard let type = DockerValues.fields(text)?.last(where: { $0.key == "type" })?.value else {
                throw UsageError("--attest \(text): expected type=provenance[,KEY=VALUE] or type=sbom[,KEY=VALUE]")
            }
            options["attest:" + type] = text
        }
        try self.init(options: options)
    }
}

/// Attributes are taken out as they are understood, in any case. The rest keep their case, which matters to a scanner.
struct AttestationAttributes {
    let place: String
    private var fields: [(before: String, after: String?)]

    fileprivate init(_ text: String, of type: String) throws(UsageError) {
        place = "--attest type=\(type)"
        guard let record = text.isEmpty ? [] : DockerValues.record(text) else {
            throw UsageError("\(place): its attributes are not valid CSV: write KEY=VALUE,KEY=VALUE")
        }
        fields = record.map { goCut($0, at: "=") }
        _ = take("type")
    }

    var rest: [String: String] { Dictionary(fields.map { ($0.before, $0.after ?? "") }) { $1 } }

    mutating func take(_ key: String) -> String? {
        defer { fields.removeAll { $0.before.lowercased() == key } }
        return fields.last { $0.before.lowercased() == key }.map { $0.after ?? "" }
    }

    mutating func takeFlag(_ key: String) throws(UsageError) -> Bool {
        guard let text = take(key) else { return false }
        guard let value = goBool(text) else {
            throw UsageError("\(place): \(key)=\(text) is not a boolean: write true or false")
        }
        return value
    }
}

// A build's SLSA v1 provenance as an in-toto statement, in BuildKit's minimal mode (its slsa-definitions.md).
import BuildInputs
import Digests
import Images
import Publishing

struct Provenance: Sendable {
    typealias Subject = (name: String, digest: BlobDigest)

    private let request: ProvenanceRequest
    private let facts: BuildFacts

    private static let predicateType = "https://slsa.dev/provenance/v1"
    /// Readers choose the schema of the parameters by it.
    private static let buildType = "https://github.com/moby/buildkit/blob/master/docs/attestations/slsa-definitions.md"
    /// Only known options are published. Others hold values of the user's: `input-metadata:` has a whole image config.
    private static let publishedOptions: Set = [
        "target", "no-cache", "add-hosts", "force-network-mode", "shm-size", "ulimit", "hostname", "multi-platform",
        "contextkey", "contextsubdir", "dockerfilekey", "source", "cmdline", "frontend.caps",
    ]
    /// The request is complete without these: they stand elsewhere in the statement, or concern only one host.
    private static let omittedOptions: Set = [
        "context", "input:context", "filename", "platform", "cgroup-parent", "image-resolve-mode", "cache-imports",
    ]
    private static let omittedPrefixes = ["attest:", "vcs:", "local-sessionid:", "sharedkey:"]

    init(_ request: ProvenanceRequest, facts: BuildFacts) { (self.request, self.facts) = (request, facts) }

    func attestation(of names: [ImageReference], isArtifact: Bool) -> ImageAttestation {
        ImageAttestation(predicateType: Self.predicateType, isArtifact: isArtifact) { platform, manifest in
            statement(about: names.map { (ProvenanceNames.packageURL($0, platform), manifest) }, for: platform)
        }
    }

    func statement(about subjects: [Subject], for platform: Platform) -> [UInt8] {
        let (parameters, isComplete) = parameters
        var definition: [String: CanonicalJSON] = [
            "buildType": .text(Self.buildType),
            "externalParameters": .object(["configSource": configSource, "request": parameters]),
            "internalParameters": .object(["builderPlatform": .text(facts.builderPlatform.description)]),
        ]
        let dependencies = dependencies(of: platform)
        if !dependencies.isEmpty { definition["resolvedDependencies"] = .array(dependencies) }
        let details: [String: CanonicalJSON] = [
            "builder": .object(["id": .text(ProvenanceNames.redacted(request.builderID))]),
            "metadata": metadata(isRequestComplete: isComplete),
        ]
        let named: [CanonicalJSON] = subjects.map {
            .object(["name": .text($0.name), "digest": .object(["sha256": .text($0.digest.hex)])])
        }
        return CanonicalJSON.object([
            "_type": .text("https://in-toto.io/Statement/v1"), "predicateType": .text(Self.predicateType),
            "subject": .array(named),
            "predicate": .object(["buildDefinition": .object(definition), "runDetails": .object(details)]),
        ]).bytes
    }

    private var parameters: (json: CanonicalJSON, isComplete: Bool) {
        var (arguments, isComplete) = ([String: CanonicalJSON](), true)
        for (key, value) in facts.options
        where !Self.omittedOptions.contains(key) && !Self.omittedPrefixes.contains(where: key.hasPrefix) {
            let kept =
                key.hasPrefix("context:")
                ? ProvenanceNames.redacted(value) : Self.publishedOptions.contains(key) ? value : nil
            arguments[key] = kept.map(CanonicalJSON.text)
            if kept != value { isComplete = false }
        }
        var members: [String: CanonicalJSON] = ["frontend": .text("dockerfile.v0")]
        if !arguments.isEmpty { members["args"] = .object(arguments) }
        let locals: [CanonicalJSON] = facts.localDirectories.sorted().map { .object(["name": .text($0)]) }
        if !locals.isEmpty { members["locals"] = .array(locals) }
        return (.object(members), isComplete)
    }

    private var configSource: CanonicalJSON {
        var members: [String: CanonicalJSON] = ["path": .text(facts.options["filename"] ?? "Dockerfile")]
        if let context = facts.remoteContext.map(Self.resource) {
            // The client's spelling has the branch and the subdirectory.
            let spelled = facts.options["input:context"] ?? facts.options["context"]
            members["uri"] = .text(spelled.map(ProvenanceNames.redacted) ?? context.uri)
            members["digest"] = .object([context.algorithm: .text(context.hex)])
        }
        return .object(members)
    }

    private func dependencies(of platform: Platform) -> [CanonicalJSON] {
        let materials = (facts.materials[platform] ?? []).union([facts.remoteContext].compactMap(\.self))
        return materials.map(Self.resource).sorted { ($0.uri, $0.hex) < ($1.uri, $1.hex) }.map {
            .object(["uri": .text($0.uri), "digest": .object([$0.algorithm: .text($0.hex)])])
        }
    }

    private static func resource(_ material: BuildMaterial) -> (uri: String, algorithm: String, hex: String) {
        switch material {
        case .image(let name, let platform, let digest):
            (ProvenanceNames.packageURL(name, platform), "sha256", digest.hex)
        case .layout(let name, let platform, let digest):
            (ProvenanceNames.packageURL(name, platform, type: "oci"), "sha256", digest.hex)
        case .git(let address, let commit):
            (ProvenanceNames.redacted(address), commit.utf8.count == 64 ? "sha256" : "sha1", commit)
        case .download(let address, let digest): (ProvenanceNames.redacted(address), "sha256", digest.hex)
        }
    }

    /// `buildkit_hermetic` is never claimed: the facts don't say whether a step had a network.
    private func metadata(isRequestComplete: Bool) -> CanonicalJSON {
        var vcs: [String: CanonicalJSON] = [:]
        for (key, value) in facts.options where key.hasPrefix("vcs:") && !value.isEmpty {
            vcs[String(key.dropFirst("vcs:".count))] = .text(
                key == "vcs:source" ? ProvenanceNames.redacted(value) : value)
        }
        // A linked target may have read directories of the client.
        let isLinked = facts.options.contains { $0.key.hasPrefix("context:") && $0.value.hasPrefix("input:") }
        let isResolved = facts.remoteContext != nil && facts.localDirectories.isEmpty && !isLinked
        var members: [String: CanonicalJSON] = [
            "invocationId": .text(facts.ref), "startedOn": .text(Timestamp.text(milliseconds: facts.startedAt)),
            "finishedOn": .text(Timestamp.text(milliseconds: facts.finishedAt)),
            "buildkit_metadata": .object(vcs.isEmpty ? [:] : ["vcs": .object(vcs)]),
            "buildkit_completeness": .object([
                "request": .flag(isRequestComplete), "resolvedDependencies": .flag(isResolved),
            ]),
        ]
        if request.isReproducible { members["buildkit_reproducible"] = .flag(true) }
        return .object(members)
    }
}

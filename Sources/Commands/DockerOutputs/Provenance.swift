// A build's SLSA v1 provenance as an in-toto statement, in BuildKit's form (its slsa-definitions.md).
import BuildInputs
import Digests
import GoCompat
import Images
import Publishing
import Stages

struct Provenance: Sendable {
    private let request: ProvenanceRequest
    private let facts: BuildFacts
    private let images: [FinishedImage]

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
        "context", "filename", "platform", "cgroup-parent", "image-resolve-mode", "cache-imports",
    ]
    private static let omittedPrefixes = ["attest:", "vcs:", "local-sessionid:", "sharedkey:", "input:"]

    init(_ request: ProvenanceRequest, facts: BuildFacts, images: [FinishedImage] = []) {
        (self.request, self.facts, self.images) = (request, facts, images)
    }

    /// - Parameter layers: the blobs of the image; empty for an output of files.
    func statement(for platform: Platform, layers: [Descriptor]) -> Statement {
        let steps = request.isMaximal ? facts.definitions[platform].map(ProvenanceSteps.init) : nil
        let (parameters, isComplete) = parameters(adding: steps?.credentials ?? [:])
        var own: [String: CanonicalJSON] = ["builderPlatform": .text(facts.builderPlatform.description)]
        own["buildConfig"] = steps?.buildConfig
        var extra: [String: CanonicalJSON] = [:]
        extra["source"] = facts.dockerfile.flatMap { steps?.source($0, named: fileName) }
        extra["layers"] = images.first { $0.platform == platform }.flatMap { steps?.layers(layers, of: $0.config) }
        var definition: [String: CanonicalJSON] = [
            "buildType": .text(Self.buildType),
            "externalParameters": .object(["configSource": configSource, "request": parameters]),
            "internalParameters": .object(own),
        ]
        let dependencies = dependencies(of: platform)
        if !dependencies.isEmpty { definition["resolvedDependencies"] = .array(dependencies) }
        let details: [String: CanonicalJSON] = [
            "builder": .object(["id": .text(ProvenanceNames.redacted(request.builderID))]),
            "metadata": metadata(extra, isRequestComplete: isComplete),
        ]
        return Statement(
            fileName: "provenance.json", predicateType: Self.predicateType,
            predicate: .object(["buildDefinition": .object(definition), "runDetails": .object(details)]))
    }

    private var fileName: String { facts.options["filename"] ?? "Dockerfile" }

    /// Nil for an option that is not published. Docker's CLI adds the user's proxies, with their passwords, to each build.
    private func published(_ key: String, _ value: String) -> String? {
        switch goCut(key, at: ":") {
        case ("context", _?): ProvenanceNames.redacted(value)
        case ("build-arg", let name?):
            request.isMaximal && !RunWork.proxyNames.contains(name.lowercased()) ? value : nil
        case ("label", _?): request.isMaximal ? value : nil
        default: Self.publishedOptions.contains(key) ? value : nil
        }
    }

    private func parameters(adding credentials: [String: CanonicalJSON]) -> (json: CanonicalJSON, isComplete: Bool) {
        var (arguments, isComplete) = ([String: CanonicalJSON](), true)
        for (key, value) in facts.options
        where !Self.omittedOptions.contains(key) && !Self.omittedPrefixes.contains(where: key.hasPrefix) {
            let kept = published(key, value)
            arguments[key] = kept.map(CanonicalJSON.text)
            if kept != value { isComplete = false }
        }
        var members = credentials
        members["frontend"] = .text("dockerfile.v0")
        if !arguments.isEmpty { members["args"] = .object(arguments) }
        let locals: [CanonicalJSON] = facts.localDirectories.sorted().map { .object(["name": .text($0)]) }
        if !locals.isEmpty { members["locals"] = .array(locals) }
        return (.object(members), isComplete)
    }

    private var configSource: CanonicalJSON {
        var members: [String: CanonicalJSON] = ["path": .text(fileName)]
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
    private func metadata(_ extra: [String: CanonicalJSON], isRequestComplete: Bool) -> CanonicalJSON {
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
            "buildkit_metadata": .object(extra.merging(vcs.isEmpty ? [:] : ["vcs": .object(vcs)]) { $1 }),
            "buildkit_completeness": .object([
                "request": .flag(isRequestComplete), "resolvedDependencies": .flag(isResolved),
            ]),
        ]
        if request.isReproducible { members["buildkit_reproducible"] = .flag(true) }
        return .object(members)
    }
}

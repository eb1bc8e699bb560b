// One exporter of a remote client, checked: it has no destination, so no attribute can name a place on the server.
import CommandSupport
import Images

struct ClientOutput: Sendable {
    enum Kind: String, Sendable {
        case image, oci, docker, tar, local

        var isImage: Bool { self != .tar && self != .local }

        /// As BuildKit's progress calls it.
        var title: String {
            switch self {
            case .image: "image"
            case .oci, .docker: "\(rawValue) image format"
            case .tar: "client tarball"
            case .local: "client directory"
            }
        }
    }

    /// What the options of the build say to all its exporters.
    struct Build: Sendable {
        let platforms: [Platform]
        let isMultiPlatform: Bool
        let provenance: ProvenanceRequest?
    }

    let kind: Kind
    private(set) var image = ImageOptions()
    private(set) var pushes = false
    private(set) var hasProvenance = false
    /// The form of the attestation's manifest.
    private(set) var isArtifact = true
    /// Nil where the number of platforms decides.
    private(set) var splitsPlatforms: Bool?
    /// Nil where the build's own counts; an empty attribute takes that away.
    private var sourceDate: Int64??

    static let attributesMax = 10_000
    static let namesMax = 1_000
    /// The eleven octal digits of a tar header.
    private static let sourceDateMax: Int64 = 0o777_7777_7777
    /// They concern an engine's image store, or the client alone. BuildKit spells `danging` so.
    private static let ignored: Set = [
        "store", "unpack", "name-canonical", "dangling-name-prefix", "dangling-name-empty-only",
        "danging-name-empty-only", "unsafe-internal-store-allow-incomplete", "prefer-image-digest", "load", "context",
        "dest",
    ]

    init(_ exporter: ClientExporter, of build: Build, warnings: inout [String]) throws(UsageError) {
        var fields = OutputFields(exporter)
        guard let kind = Kind(rawValue: exporter.type) else {
            throw fields.error("the type is unknown: use type=registry, image, oci, docker, tar, local or cacheonly")
        }
        self.kind = kind
        let nameCount = (exporter.attributes["name"] ?? "").utf8.count { $0 == UInt8(ascii: ",") } + 1
        guard exporter.attributes.count <= Self.attributesMax, nameCount <= Self.namesMax else {
            throw fields.error(
                "it has more than \(Self.attributesMax) attributes or \(Self.namesMax) names: give fewer")
        }
        _ = fields.take { Self.ignored.contains($0) || $0.hasPrefix("buildinfo") }
        try readSourceDate(&fields)
        try readPush(&fields, &warnings)
        if kind.isImage { try readImage(&fields, build, &warnings) } else { try readFiles(&fields, build) }
        for (key, _) in fields.take(where: { _ in true }) {
            warnings.append(fields.message("the attribute \"\(key)\" is not supported, and is ignored"))
        }
    }

    func sourceDate(otherwise build: Int64?) -> Int64? { sourceDate ?? build }

    private mutating func readSourceDate(_ fields: inout OutputFields) throws(UsageError) {
        guard let text = fields.take("source-date-epoch") else { return }
        guard text.isEmpty || Int64(text).map((0...Self.sourceDateMax).contains) == true else {
            throw fields.error(
                "source-date-epoch=\(text) is not a time: give seconds since 1970, from 0 to \(Self.sourceDateMax)")
        }
        sourceDate = .some(Int64(text))
    }

    /// Compose sends `push` with type=docker, too.
    private mutating func readPush(_ fields: inout OutputFields, _ warnings: inout [String]) throws(UsageError) {
        let isAsked = try fields.takeBool("push") ?? false
        pushes = isAsked && kind == .image
        if isAsked, !pushes { warnings.append(fields.message("push=true is ignored: add an output of type=registry")) }
        guard try fields.takeBool("registry.insecure") == true else { return }
        warnings.append(fields.message("registry.insecure is ignored: the server's flag --insecure-registry decides"))
    }

    private mutating func readImage(
        _ fields: inout OutputFields, _ build: Build, _ warnings: inout [String]
    ) throws(UsageError) {
        if kind != .image, try fields.takeBool("tar") == false {
            throw fields.error("tar=false is not supported by this builder: write an archive, and unpack it")
        }
        image = try ImageOptions(taking: &fields, warnings: &warnings)
        if kind == .oci { image.usesOCITypes = image.usesOCITypes ?? true }
        image.pushesByDigest = try fields.takeBool("push-by-digest") == true && pushes
        isArtifact = try fields.takeBool("oci-artifact") ?? true
        // Inline-only provenance makes an index for type=image alone, and joins any index that is there anyway
        // (BuildKit, exporter/containerimage/writer.go).
        let takesInline = try fields.takeBool("attestation-inline") ?? (kind == .image)
        hasProvenance = build.provenance.map { !$0.isInlineOnly || takesInline || build.isMultiPlatform } ?? false
        let hasIndex = build.isMultiPlatform || hasProvenance
        if kind == .docker, hasIndex {
            let cause = build.isMultiPlatform ? "a multi-platform image" : "provenance"
            throw fields.error(
                "it can't hold an index, which \(cause) needs: "
                    + "use --push or --output type=oci,dest=FILE")
        }
        if hasProvenance, image.usesOCITypes == false {
            throw fields.error(
                "provenance needs OCI media types: remove oci-mediatypes=false, or add --provenance=false")
        }
        if pushes, image.names.isEmpty {
            throw fields.error("the image can't be pushed without a name: add --tag REGISTRY/NAME:TAG")
        }
        if image.pushesByDigest, let tagged = image.names.first(where: { $0.tag != nil }) {
            throw fields.error("push-by-digest makes no tag, and \(tagged.text) has one: remove the tag")
        }
        try image.checkAnnotations(platforms: build.platforms, hasIndex: hasIndex)
    }

    private mutating func readFiles(_ fields: inout OutputFields, _ build: Build) throws(UsageError) {
        splitsPlatforms = try fields.takeBool("platform-split")
        hasProvenance = build.provenance?.isInlineOnly == false
        guard kind == .local, let mode = fields.take("mode"), !["", "copy"].contains(mode.lowercased()) else { return }
        throw fields.error("mode=\(mode) is not supported by this builder: remove it, and empty the directory first")
    }
}

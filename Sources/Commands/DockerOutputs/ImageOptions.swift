// The attributes that outputs of images share: names, media types, annotations, times and compression.
import CommandSupport
import Images
import Layers
import Publishing

struct ImageOptions: Equatable, Sendable {
    var names: [ImageReference] = []
    /// `oci-mediatypes`, if it was given.
    var usesOCITypes: Bool?
    var annotations: [ImageAnnotation] = []
    var rewritesTimestamps = false
    var compression: CompressionSetting?
    /// The base's layers are converted, too.
    var forcesCompression = false
    var pushesByDigest = false

    init() {}

    init(taking fields: inout FlagAttributes, isForDocker: Bool, warnings: inout [String]) throws(UsageError) {
        names = try Self.names(fields.take("name")?.split(separator: ",").map(String.init) ?? [], of: "--output name")
        usesOCITypes = try fields.takeBool("oci-mediatypes")
        rewritesTimestamps = try fields.takeBool("rewrite-timestamp") ?? false
        for (key, value) in fields.take(where: AnnotationSyntax.isAttribute) {
            annotations.append(try AnnotationSyntax.annotation(ofAttribute: key, value: value))
        }
        let isForced = try fields.takeBool("force-compression") ?? false
        compression = try Self.compression(
            taking: &fields, isForced: isForced, isForDocker: isForDocker, warnings: &warnings)
        forcesCompression = isForced && compression != nil
    }

    func checkAnnotations(platforms: [Platform], hasIndex: Bool) throws(UsageError) {
        if let first = annotations.first, usesOCITypes == false {
            throw UsageError("the annotation \(first.key) needs OCI media types: remove oci-mediatypes=false")
        }
        for annotation in annotations {
            try AnnotationSyntax.check(annotation, platforms: platforms, hasIndex: hasIndex)
        }
    }

    /// Each name once, in the given order.
    static func names(_ texts: [String], of flag: String) throws(UsageError) -> [ImageReference] {
        var names: [ImageReference] = []
        for text in texts {
            let name: ImageReference
            do { name = try ImageReference(text) } catch { throw UsageError("\(flag): \(error)") }
            guard name.digest == nil else {
                throw UsageError("\(flag): \"\(text)\" has a digest, which only the build can give: write NAME[:TAG]")
            }
            if !names.contains(name) { names.append(name) }
        }
        return names
    }

    private static func compression(
        taking fields: inout FlagAttributes, isForced: Bool, isForDocker: Bool, warnings: inout [String]
    ) throws(UsageError) -> CompressionSetting? {
        let name = fields.take("compression")
        let level = fields.take("compression-level")
        guard name != nil || level != nil || isForced else { return nil }
        // Docker unpacks what it loads, so the attribute only saves time.
        if isForDocker, name == "uncompressed" {
            warnings.append(fields.message("compression=uncompressed is ignored"))
            return nil
        }
        guard let format = LayerCompression(rawValue: name ?? "gzip"), format != .uncompressed else {
            throw fields.error("compression=\(name ?? "") is not supported: use gzip or zstd")
        }
        guard let wanted = level.map({ Int($0) }) ?? format.defaultLevel else {
            throw fields.error("compression-level=\(level ?? "") is not a number")
        }
        let nearest = min(max(wanted, format.levels.lowerBound), format.levels.upperBound)
        if nearest != wanted {
            warnings.append(fields.message("\(format) has no level \(wanted) in weft: \(nearest) is used"))
        }
        return CompressionSetting(format, level: nearest)
    }
}

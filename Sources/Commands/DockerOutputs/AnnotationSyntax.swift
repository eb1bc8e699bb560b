// The two spellings of an annotation: `--annotation [LEVELS:]KEY=VALUE`, and the attribute `annotation[-LEVEL].KEY`.
import CommandSupport
import GoCompat
import Images
import Publishing

enum AnnotationSyntax {
    private static let prefix = "annotation"

    static func annotations(ofFlag text: String) throws(UsageError) -> [ImageAnnotation] {
        let place = "--annotation \(text)"
        guard case (let name, let value?) = goCut(text, at: "=") else {
            throw UsageError("\(place): expected [LEVELS:]KEY=VALUE")
        }
        let (head, tail) = goCut(name, at: ":")
        let (levels, key) = tail.map { (head, $0) } ?? ("manifest", name)
        return try levels.split(separator: ",", omittingEmptySubsequences: false).map { level throws(UsageError) in
            try annotation(String(level), key, value, in: place)
        }
    }

    static func isAttribute(_ key: String) -> Bool { [".", "-", "["].contains { key.hasPrefix(prefix + $0) } }

    static func annotation(ofAttribute name: String, value: String) throws(UsageError) -> ImageAnnotation {
        let (level, key) = goCut(name.dropFirst(prefix.count), at: ".")
        let spelled = level.hasPrefix("-") ? String(level.dropFirst()) : "manifest" + level
        return try annotation(spelled, key ?? "", value, in: "--output attribute \(name)")
    }

    /// - Parameter text: `LEVEL` or `LEVEL[PLATFORM]`.
    private static func annotation(
        _ text: String, _ key: String, _ value: String, in place: String
    ) throws(UsageError) -> ImageAnnotation {
        let bracket = goCut(text, at: "[")
        guard let level = ImageAnnotation.Level(rawValue: bracket.before) else {
            let known = ImageAnnotation.Level.allCases.map(\.rawValue).joined(separator: ", ")
            throw UsageError("\(place): the level \"\(text)\" is unknown: use one of \(known)")
        }
        guard !key.isEmpty else { throw UsageError("\(place): the annotation has no key") }
        guard let inner = bracket.after else {
            return ImageAnnotation(level: level, platform: nil, key: key, value: value)
        }
        guard inner.hasSuffix("]"), let platform = try? Platform(String(inner.dropLast())) else {
            throw UsageError("\(place): \"\(text)\" has no valid platform: write it as in manifest[linux/amd64]")
        }
        guard level == .manifest || level == .manifestDescriptor else {
            throw UsageError("\(place): an index belongs to no platform: remove [\(inner)")
        }
        return ImageAnnotation(level: level, platform: platform, key: key, value: value)
    }

    /// Refuses an annotation that would be written nowhere.
    static func check(_ annotation: ImageAnnotation, platforms: [Platform], hasIndex: Bool) throws(UsageError) {
        if !hasIndex, annotation.level == .index || annotation.level == .indexDescriptor {
            throw UsageError(
                "the annotation \(annotation.key) is for the level \(annotation.level.rawValue), but an image with one "
                    + "platform has no index: use the level manifest, or build several platforms")
        }
        if let platform = annotation.platform, !platforms.isEmpty, !platforms.contains(platform) {
            throw UsageError(
                "the annotation \(annotation.key) is for \(platform), which is not built: add it to --platform")
        }
    }
}

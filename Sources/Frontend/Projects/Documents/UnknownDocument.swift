// The error for a document that is neither the meta section nor an image of either kind.
import Templates

enum UnknownDocument {
    static func error(_ fields: FieldReader) -> ConfigError {
        let source = fields.source
        guard fields.has("image") else {
            return source.error(
                fields.node, "unknown section type.",
                hint: "A meta section has `configVersion`, an image section has `image` and `dockerfile` or `from`.")
        }
        let known = ImageDocument.keys + StapelDocument.ownKeys
        for pair in fields.node.pairs ?? [] where !known.contains(pair.key) {
            guard let near = nearestName(to: pair.key, among: known) else { continue }
            return source.error(
                pair.keyLine, pair.keyColumn, "unknown key `\(pair.key)` in the image section.",
                hint: "Did you mean `\(near)`?")
        }
        return source.error(
            fields.node, "an image section needs `dockerfile` or `from`.",
            hint: "Write `dockerfile: Dockerfile`, or `from: BASE` for a Stapel image.")
    }
}

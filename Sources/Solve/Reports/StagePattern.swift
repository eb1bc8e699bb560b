// How users name stages in `--introspect-stage` and `weft mesh logs`.

/// werf's `IMAGE/STAGE`, `STAGE` or `*/STAGE`. An image without a platform stands for all of its platforms.
package struct StagePattern: Sendable {
    /// Nil for any.
    package let image: String?
    private let stage: String

    package init(_ text: String) {
        let slash = text.lastIndex(of: "/")
        image = slash.map { String(text[..<$0]) }.flatMap { $0 == "*" ? nil : $0 }
        stage = slash.map { String(text[$0...].dropFirst()) } ?? text
    }

    /// - Parameter name: as logs have it.
    package func matches(_ name: String) -> Bool {
        let other = StagePattern(name)
        guard other.stage == stage, let own = other.image else { return false }
        return image.map { own == $0 || own.hasPrefix($0 + " [") } ?? true
    }
}

// Changes to an image's config, as `imageSpec` of werf.yaml asks for them (ImageSpec.md).
import GoCompat

/// Values are as written: werf hashes them before anything is expanded. An empty text changes nothing.
package struct ImageSpec: Sendable, Equatable {
    /// A text with its line, for errors that only the frontend can find.
    package struct Value: Sendable, Equatable {
        package let text: String
        package let location: ConfigLocation
    }

    /// Times are seconds; 0 leaves the engine's default.
    package struct Healthcheck: Sendable, Equatable {
        package var test: [String] = []
        package var interval = 0
        package var timeout = 0
        package var startPeriod = 0
        package var retries = 0
    }

    /// Of the image's own `imageSpec`, or of the project's if the image has none.
    package var location: ConfigLocation
    package var author = ""
    package var clearHistory = false
    /// `manifest.annotations`
    package var annotations: [String: String] = [:]
    /// Nil keeps the inherited value, and an empty list clears it. So do `entrypoint` and `expose`.
    package var cmd: [String]?
    package var entrypoint: [String]?
    package var expose: [Value]?
    package var env: [String: Value] = [:]
    package var healthcheck: Healthcheck?
    package var labels: [String: String] = [:]
    package var stopSignal: Value?
    package var user = ""
    package var volumes: [String] = []
    package var workingDir = ""
    package var removeEnv: [NamePattern] = []
    package var removeLabels: [NamePattern] = []
    package var removeVolumes: [String] = []
    package var keepEssentialWerfLabels = false
    /// Has no effect, as in werf.
    package var clearWerfLabels = false
    package var clearCmd = false
    package var clearEntrypoint = false
    package var clearUser = false
    package var clearWorkingDir = false

    /// werf's merge of the project's spec into a final image's: the project's author and labels win.
    func merged(into image: ImageSpec?) -> ImageSpec {
        var spec = image ?? ImageSpec(location: location)
        if !author.isEmpty { spec.author = author }
        spec.clearHistory = spec.clearHistory || clearHistory
        spec.keepEssentialWerfLabels = spec.keepEssentialWerfLabels || keepEssentialWerfLabels
        spec.clearWerfLabels = spec.clearWerfLabels || clearWerfLabels
        spec.labels.merge(labels) { _, project in project }
        // The image's own duplicates stay: they are in the digest.
        var known = Set(spec.removeLabels.map(\.text))
        spec.removeLabels += removeLabels.filter { known.insert($0.text).inserted }
        return spec
    }
}

/// An exact name, or `/EXPRESSION/`.
package struct NamePattern: Sendable, Equatable {
    package let text: String
    private let expression: RegularExpression?

    init(_ text: String) throws(RegularExpressionError) {
        self.text = text
        let scalars = text.unicodeScalars
        guard scalars.count > 1, scalars.first == "/", scalars.last == "/" else {
            expression = nil
            return
        }
        // No group around it, as in werf: `/a|b/` matches what begins with a or ends with b.
        expression = try RegularExpression("^" + String(scalars.dropFirst().dropLast()) + "$")
    }

    package func matches(_ name: String) -> Bool { expression?.hasMatch(in: name) ?? (name == text) }

    package static func == (left: NamePattern, right: NamePattern) -> Bool { left.text == right.text }
}

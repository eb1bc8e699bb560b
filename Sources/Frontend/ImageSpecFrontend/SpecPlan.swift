// The `imageSpec` of one image, checked and with its placeholders replaced: all that is known without the image's config.
import Dockerfiles
import GoCompat
import Images
import Projects
import Stages

struct SpecPlan: Sendable {
    let spec: ImageSpec
    /// To be set: with `%image%` and `%project%` replaced, and without the protected ones.
    let labels: [String: String]
    /// `NUMBER/PROTOCOL`, sorted; nil keeps the inherited ones.
    let ports: [String]?
    let warnings: [String]

    /// werf's cleanup needs them.
    private static let essentialLabels = [
        StageLabel.projectName, StageLabel.contentDigestName, StageLabel.parentName, StageLabel.commitName,
    ]
    /// Neither removed nor set by a spec.
    static let protectedLabels = Set(essentialLabels + [InputRecord.label, StageLabel.compressionName])

    /// - Parameter image: empty for the nameless image.
    init(_ spec: ImageSpec, image: String, project: String) throws(ConfigError) {
        self.spec = spec
        var labels: [String: String] = [:]
        var warnings: [String] = []
        // werf's placeholders are Go templates between percent signs, which have these spellings.
        let names = ["image": image, ".Image": image, "project": project, ".Project": project]
        for (key, value) in spec.labels.sortedPairs {
            let name = Self.replacing(names, in: key)
            guard !Self.protectedLabels.contains(name) else {
                throw spec.location.error(
                    "imageSpec can't set the label \(name), since builds and cleanup depend on its value.",
                    hint: "Use another name, or set it with `weft export --add-label`.")
            }
            labels[name] = Self.replacing(names, in: value)
        }
        self.labels = labels
        let kept = Self.essentialLabels.filter { name in spec.removeLabels.contains { $0.matches(name) } }
        if !kept.isEmpty, !spec.keepEssentialWerfLabels {
            warnings.append(
                "removeLabels keeps \(kept.joined(separator: ", ")), which werf's cleanup needs: use `weft export` to "
                    + "remove them, or set `keepEssentialWerfLabels: true` to silence this warning")
        }
        if spec.clearWerfLabels {
            warnings.append("clearWerfLabels has no effect, as in werf: use removeLabels or `weft export`")
        }
        self.warnings = warnings.map { "\(spec.location): \($0)" }
        ports = try spec.expose.map(Self.ports)
        if let signal = spec.stopSignal, !SignalText.isSignal(signal.text) {
            throw signal.location.error(
                "`\(signal.text)` is not a signal.", hint: "Write a name such as SIGTERM, or a number.")
        }
        // Syntax errors are found before anything is built.
        for (name, value) in spec.env.sortedPairs { _ = try value.expanded(name, by: Expander(unset: .keep), in: [:]) }
    }

    /// werf's idiom for exposing nothing is `[""]`.
    private static func ports(_ values: [ImageSpec.Value]) throws(ConfigError) -> [String] {
        var ports: Set<String> = []
        for value in values where !value.text.isEmpty {
            guard let named = PortText.ports(value.text) else {
                throw value.location.error(
                    "`\(value.text)` in `expose` is not a port.",
                    hint: PortText.hint)
            }
            ports.formUnion(named)
        }
        return ports.sorted()
    }

    /// A percent sign that begins no placeholder stays.
    private static func replacing(_ names: [String: String], in text: String) -> String {
        var parts = text.utf8.split(separator: UInt8(ascii: "%"), omittingEmptySubsequences: false)
            .map { Substring($0) }[...]
        var result = String(parts.removeFirst())
        while let part = parts.popFirst() {
            let words = part.split(separator: " ")
            if words.count == 1, let value = names[String(words[0])], let following = parts.popFirst() {
                result += value + following
            } else {
                result += "%" + part
            }
        }
        return result
    }
}

extension ImageSpec.Value {
    /// As the value of the variable `name`.
    func expanded(_ name: String, by expander: Expander, in environment: [String: String]) throws(ConfigError) -> String
    {
        do {
            return try expander.word(text, environment)
        } catch {
            throw location.error(
                "`\(name)` in `env`: \(error).",
                hint: "Values are expanded as in a Dockerfile's ENV: put a backslash before a literal $ or quote.")
        }
    }
}

// Notes the keys and values of werf.yaml that only one version of werf accepts (WerfVersions.md).
import Images

/// A key or a value that only one version of werf accepts.
package struct VersionKey: Sendable, Equatable {
    /// A noun phrase for messages.
    package let text: String
    package let location: ConfigLocation
}

/// It keeps the first key of each version. The lists follow werf's pkg/config at 2.88.1 and 3.17.2.
struct VersionKeys {
    private(set) var ofTwo: VersionKey?
    private(set) var ofThree: VersionKey?

    /// A project with keys of both versions is valid in neither werf, so they decide nothing.
    var version: WerfVersion {
        switch (ofTwo, ofThree) {
        case (_?, nil): .two
        case (nil, _?): .three
        default: .undecided
        }
    }

    /// Reads what the checked images no longer show.
    mutating func add(section fields: FieldReader) throws(ConfigError) {
        noteKeys(["artifact", "fromArtifact", "ansible", "docker", "disableGitAfterPatch"], in: fields, of: \.ofTwo)
        noteKeys(["compression"], in: fields, of: \.ofThree)
        if let spec = try fields.fields("imageSpec") { noteKeys(["manifest"], in: spec, of: \.ofThree) }
        let location = fields.source.location(fields.node)
        if let base = try fields.nonEmpty("from") {
            if fields.node("fromImage") != nil { note("`from` beside `fromImage`", at: location, of: \.ofTwo) }
            if fields.node("image")?.scalar?.text == base {
                note("`from` with the image's own name", at: location, of: \.ofTwo)
            }
        }
        for node in try (fields.list("git") ?? []) + (fields.list("import") ?? []) {
            let item = try FieldReader(node, in: fields.source, section: fields.section)
            noteKeys(["artifact", "stage"], in: item, of: \.ofTwo)
            if let to = try item.string("to"), to != "/", to.hasSuffix("/") {
                note("a `to` that ends in `/`", at: fields.source.location(node), of: \.ofTwo)
            }
        }
    }

    mutating func add(meta fields: FieldReader) throws(ConfigError) {
        if let build = try fields.fields("build") { noteKeys(["compression"], in: build, of: \.ofThree) }
    }

    mutating func add(_ giterminism: Giterminism) {
        if let location = giterminism.unknownKey { note("an unknown key", at: location, of: \.ofTwo) }
    }

    /// - Parameter image: with its base resolved, and before the automatic excludes.
    mutating func add(_ image: ProjectImage) {
        let location = image.location
        if !Self.isNameOfThree(image.name) { note("the image name `\(image.displayName)`", at: location, of: \.ofTwo) }
        let types =
            image.dockerfile?.dependencies.flatMap(\.imports).map(\.type)
            ?? image.stapel?.dependencies.flatMap(\.imports).map(\.type)
        if types?.contains(.imageID) == true { note("`type: ImageID`", at: location, of: \.ofTwo) }
        if image.dockerfile?.isDockerfileInContext == false {
            note("a Dockerfile outside its context", at: location, of: \.ofThree)
        }
        guard let image = image.stapel else { return }
        if image.fromLatest, image.base == .scratch { note("`fromLatest` of `scratch`", at: location, of: \.ofTwo) }
        if case .external(let name) = image.base, !ImportList.hasTagOrDigest(name) {
            note("a base without a tag", at: location, of: \.ofTwo)
        }
        if AutomaticExcludes.haveCommonTarget(image.imports) {
            note("a target that two imports share", at: location, of: \.ofThree)
        }
    }

    private mutating func noteKeys(
        _ keys: [String], in fields: FieldReader, of version: WritableKeyPath<Self, VersionKey?>
    ) {
        guard let pair = keys.lazy.compactMap(fields.pair).first else { return }
        let source = fields.source
        note(
            "`\(pair.key)`", at: ConfigLocation(file: source.file, line: pair.keyLine, rendered: source.rendered),
            of: version)
    }

    private mutating func note(
        _ text: String, at location: ConfigLocation, of version: WritableKeyPath<Self, VersionKey?>
    ) {
        if self[keyPath: version] == nil { self[keyPath: version] = VersionKey(text: text, location: location) }
    }

    /// Each part between slashes matches `[A-Za-z0-9]([A-Za-z0-9_.+-]*[A-Za-z0-9+])?`.
    private static func isNameOfThree(_ name: String) -> Bool {
        func isAlphanumeric(_ character: Character) -> Bool {
            character.isASCII && (character.isLetter || character.isNumber)
        }
        return name != "scratch"
            && name.split(separator: "/", omittingEmptySubsequences: false).allSatisfy { part in
                guard let first = part.first, let last = part.last else { return false }
                return isAlphanumeric(first) && (isAlphanumeric(last) || last == "+")
                    && part.allSatisfy { isAlphanumeric($0) || "_.+-".contains($0) }
            }
    }
}

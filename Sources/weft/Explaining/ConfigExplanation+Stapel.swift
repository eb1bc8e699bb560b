// A checked Stapel image as words and JSON.
import Images
import Projects
import Reports
import Stages
import StapelStages

extension ConfigExplanation {
    struct Stapel: Encodable {
        struct Files: Encodable {
            /// A repository or an image.
            let source: String
            let add: String
            let to: String
            let includePaths: [String]
            /// With the automatic ones.
            let excludePaths: [String]
            let owner: String
            let group: String
            /// Of an import, the stage that copies it.
            var stage: String?
            var stageDependencies: [String: [String]]?
        }

        let image: String
        let place: String
        let final: Bool
        let isStapel = true
        let from: String
        let fromLatest: Bool
        /// Those that its directives ask for.
        let stages: [String]
        let git: [Files]
        let builder: String
        let commands: [String: [String]]
        let imports: [Files]
        let mounts: [String]
        let network: String?
        let platforms: [String]
        let cacheVersion: String
        /// `fromCacheVersion` and those of `shell` or `ansible`, by key.
        let stageCacheVersions: [String: String]
        let secrets: [String]
        let dependencies: [Dependency]
        let docker: [String: [String]]?
        let imageSpec: [String: [String]]?
    }
}

extension ConfigExplanation.Stapel {
    init(_ image: StapelImage, _ mask: SecretMask) {
        var versions = ["fromCacheVersion": image.fromCacheVersion, "cacheVersion": image.builderCacheVersion]
        for (stage, script) in image.scripts { versions[stage.rawValue + "CacheVersion"] = script.cacheVersion }
        self.init(
            image: image.name, place: image.location.description, final: image.final, from: image.baseName,
            fromLatest: image.fromLatest, stages: image.stageKinds.map(\.rawValue), git: image.git.map(Files.init),
            builder: image.builder == .shell ? "shell" : "ansible",
            commands: Dictionary(
                uniqueKeysWithValues: image.scripts.map { ($0.rawValue, $1.commands.map(mask.masked)) }),
            imports: image.imports.map(Files.init), mounts: image.mounts.map(Self.text), network: image.network,
            platforms: image.platforms.map(\.description), cacheVersion: mask.masked(image.cacheVersion),
            stageCacheVersions: versions.filter { !$1.isEmpty }.mapValues(mask.masked),
            secrets: image.secrets.map(\.description),
            dependencies: image.dependencies.map { dependency in
                .init(
                    image: dependency.image, imports: dependency.imports.map { "\($0.type.rawValue) → \($0.targetEnv)" }
                )
            }, docker: image.docker.map { Self.values(of: $0).mapValues { $0.map(mask.masked) } },
            imageSpec: image.imageSpec.map { ConfigExplanation.values(of: $0, mask) })
    }

    private static func text(of mount: StapelMount) -> String {
        switch mount.source {
        case .temporaryDirectory: "tmp_dir → \(mount.to)"
        case .buildDirectory: "build_dir → \(mount.to)"
        case .path(let path): "fromPath \(path) → \(mount.to)"
        }
    }

    private static func values(of docker: DockerDirectives) -> [String: [String]] {
        let values: [String: [String]] = [
            "VOLUME": docker.volumes, "EXPOSE": docker.expose, "ENV": docker.environment.map { "\($0)=\($1)" }.sorted(),
            "LABEL": docker.labels.map { "\($0)=\($1)" }.sorted(), "CMD": [docker.command.text],
            "ENTRYPOINT": [docker.entrypoint.text], "WORKDIR": [docker.workingDirectory], "USER": [docker.user],
            "HEALTHCHECK": [docker.healthcheck],
        ]
        return values.filter { !$1.joined().isEmpty }
    }

    var fields: [(name: String, value: String)] {
        var fields = [
            ("from", from + (fromLatest ? ", latest" : "")), ("kind", final ? "Stapel" : "Stapel, not final"),
            ("stages", stages.joined(separator: ", ")),
        ]
        fields += git.map { ("git", $0.text) } + imports.map { ("import", $0.text) } + mounts.map { ("mount", $0) }
        for stage in UserStage.allCases.map(\.rawValue) {
            fields += (commands[stage] ?? []).map { (builder, "\(stage): \($0.replacing("\n", with: "\\n"))") }
        }
        fields += [
            ("network", network ?? ""), ("platforms", platforms.joined(separator: ", ")),
            ("cache version", cacheVersion),
        ]
        fields += stageCacheVersions.sorted { $0.key < $1.key }.map { ("cache version", "\($0): \($1)") }
        fields += secrets.map { ("secret", $0) } + ConfigExplanation.fields("docker", docker)
        return fields + ConfigExplanation.fields("imageSpec", imageSpec) + dependencies.map(\.field)
    }
}

extension ConfigExplanation.Stapel.Files {
    private init(_ files: FileMapping, from source: String) {
        self.init(
            source: source, add: files.add, to: files.to, includePaths: files.includePaths,
            excludePaths: files.excludePaths, owner: files.owner, group: files.group)
    }

    /// A URL may hold a password, so a remote goes by its name.
    fileprivate init(_ mapping: GitMapping) {
        let revision =
            switch mapping.remote?.revision {
            case .branch(let name), .tag(let name), .commit(let name): "@" + name
            case .defaultBranch, nil: ""
            }
        self.init(mapping.files, from: (mapping.remote?.displayName ?? "own") + revision)
        stageDependencies = Dictionary(uniqueKeysWithValues: mapping.stageDependencies.map { ($0.rawValue, $1) })
    }

    fileprivate init(_ item: StapelImport) {
        self.init(item.files, from: item.sourceName + (item.stage.map { "/" + $0.rawValue } ?? ""))
        stage = StageKind.allCases.first { $0.position == item.position }?.rawValue
    }

    fileprivate var text: String {
        var parts = [
            ("in", stage.map { [$0] } ?? []), ("only", includePaths), ("without", excludePaths), ("owner", [owner]),
            ("group", [group]),
        ]
        for stage in UserStage.allCases.map(\.rawValue) {
            parts.append(("\(stage) depends on", stageDependencies?[stage] ?? []))
        }
        let details = parts.filter { !$1.joined().isEmpty }.map { "; \($0) \($1.joined(separator: ", "))" }
        return "\(source):\(add) → \(to)" + details.joined()
    }
}

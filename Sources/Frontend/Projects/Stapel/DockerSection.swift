// `docker` of a Stapel image, with its values as written.

enum DockerSection {
    private static let keys = [
        "VOLUME", "EXPOSE", "ENV", "LABEL", "CMD", "ENTRYPOINT", "WORKDIR", "USER", "HEALTHCHECK", "exactValues",
    ]

    static func read(_ image: FieldReader) throws(ConfigError) -> DockerDirectives? {
        guard let fields = try image.fields("docker"), let key = image.pair("docker") else { return nil }
        try fields.allow(keys)
        let source = fields.source
        var docker = DockerDirectives(
            location: ConfigLocation(file: source.file, line: key.keyLine, rendered: source.rendered))
        docker.volumes = try fields.stringOrStrings("VOLUME")?.map(\.text) ?? []
        docker.expose = try fields.stringOrStrings("EXPOSE")?.map(\.text) ?? []
        docker.environment = try ImageSpecSection.mapping("ENV", in: fields).mapValues(\.text)
        docker.labels = try ImageSpecSection.mapping("LABEL", in: fields).mapValues(\.text)
        docker.command = try command("CMD", fields)
        docker.entrypoint = try command("ENTRYPOINT", fields)
        if !docker.entrypoint.text.isEmpty, docker.command.text.isEmpty { docker.command = list([]) }
        docker.workingDirectory = try fields.string("WORKDIR") ?? ""
        docker.user = try fields.string("USER") ?? ""
        docker.healthcheck = try fields.string("HEALTHCHECK") ?? ""
        docker.hasExactValues = try fields.bool("exactValues") ?? false
        return docker
    }

    private static func command(_ key: String, _ fields: FieldReader) throws(ConfigError) -> DockerDirectives.Command {
        guard let items = try fields.stringOrStrings(key)?.map(\.text) else { return DockerDirectives.Command() }
        return fields.node(key)?.scalar.map { DockerDirectives.Command(text: $0.text) } ?? list(items)
    }

    private static func list(_ items: [String]) -> DockerDirectives.Command {
        DockerDirectives.Command(text: "[" + items.map { "\"\($0)\"" }.joined(separator: ", ") + "]", items: items)
    }
}

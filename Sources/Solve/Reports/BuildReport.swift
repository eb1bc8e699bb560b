// The report files of a build, which scripts read: JSON and env file as werf writes them (BuildReport.md).
import Digests

package enum BuildReport {
    /// The JSON report: tab indented, keys in werf's order, images ordered by the bytes of their names. Of records
    /// with one name the last one counts.
    /// - Parameters:
    ///   - version: of the program that built the images.
    ///   - isInContainer: weft itself runs in a container (`WERF_CONTAINERIZED`).
    ///   - isByPlatform: every image once more under its platform (`WERF_ENABLE_REPORT_BY_PLATFORM`).
    package static func json(
        _ records: [ImageRecord], version: String, statistics: BuildStatistics? = nil, isInContainer: Bool = false,
        isByPlatform: Bool = false
    ) -> [UInt8] {
        // werf knows two values. Nothing here runs on a Docker server, and scripts take "docker" for one.
        let runtime = GoJSON.object([
            ("WerfVersion", .text(version)), ("Backend", .text("buildah")), ("InContainer", .bool(isInContainer)),
        ])
        let members: [(key: String, value: GoJSON)] = [
            ("Runtime", runtime),
            ("Images", .object(byName(records).map { ($0.name, image($0)) })),
            ("ImagesByPlatform", .object(isByPlatform ? byPlatform(records) : [])),
        ]
        let report = GoJSON.object(members + (statistics?.sections(for: records) ?? []))
        var text = ""
        report.write(to: &text)
        return Array((text + "\n").utf8)
    }

    /// The env file; images in the order of the JSON report.
    package static func env(_ records: [ImageRecord]) -> [UInt8] {
        var text = ""
        for record in byName(records) {
            let values = [
                ("DOCKER_IMAGE_NAME", record.facts.name), ("DOCKER_IMAGE_ID", record.facts.imageID.description),
                ("DOCKER_IMAGE_DIGEST", record.facts.manifestDigest?.description ?? ""),
                ("DOCKER_REPO", record.repo), ("DOCKER_TAG", record.facts.tag), ("WERF_IMAGE_NAME", record.name),
                ("FINAL", record.isFinal ? "true" : "false"),
            ]
            for (key, value) in values { text += "\(envPrefix(of: record.name))\(key)=\(value)\n" }
        }
        return Array(text.utf8)
    }

    /// Images whose names come to the same keys in an env file, so that the last one hides the others.
    package static func collisions(_ records: [ImageRecord]) -> [BuildReportCollision] {
        var names: [String: [String]] = [:]
        for record in byName(records) { names[envPrefix(of: record.name), default: []].append(record.name) }
        return names.filter { $0.value.count > 1 }.map { BuildReportCollision(prefix: $0.key, images: $0.value) }
            .sorted { $0.prefix < $1.prefix }
    }

    /// `WERF_` for the nameless image, else `WERF_NAME_`: upper case by single characters, as in Go.
    private static func envPrefix(of name: String) -> String {
        guard !name.isEmpty else { return "WERF_" }
        var prefix = "WERF_"
        for scalar in name.unicodeScalars {
            let upper = scalar.properties.uppercaseMapping
            switch scalar {
            case "/", "-", ".", "+": prefix += "_"
            default: prefix += upper.unicodeScalars.count == 1 ? upper : String(scalar)
            }
        }
        return prefix + "_"
    }

    /// An image inside a staged one has no index: with several platforms no single record stands for it.
    private static func byName(_ records: [ImageRecord]) -> [ImageRecord] {
        groups(records, by: \.name).compactMap { group in
            guard let last = group.last else { return nil }
            let isAmbiguous = last.configType == .unknown && group.contains { $0.platform != last.platform }
            return isAmbiguous ? nil : last
        }
    }

    private static func byPlatform(_ records: [ImageRecord]) -> [(key: String, value: GoJSON)] {
        groups(records.flatMap { $0.platforms.isEmpty ? [$0] : $0.platforms }, by: \.name).map { group in
            (group[0].name, .object(groups(group, by: \.platform).compactMap(\.last).map { ($0.platform, image($0)) }))
        }
    }

    /// In the order of a Go map's keys in JSON, which is that of bytes.
    private static func groups(_ records: [ImageRecord], by key: (ImageRecord) -> String) -> [[ImageRecord]] {
        Dictionary(grouping: records) { Array(key($0).utf8) }
            .sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    }

    private static func image(_ record: ImageRecord) -> GoJSON {
        .object([
            ("WerfImageName", .text(record.name)), ("ConfigType", .text(record.configType.rawValue)),
            ("DockerRepo", .text(record.repo)), ("DockerTag", .text(record.facts.tag)),
            ("DockerImageID", .text(record.facts.imageID.description)),
            ("DockerImageDigest", .text(record.facts.manifestDigest?.description ?? "")),
            ("DockerImageName", .text(record.facts.name)), ("TargetPlatform", .text(record.platform)),
            ("Rebuilt", .bool(record.isRebuilt)), ("Final", .bool(record.isFinal)),
            ("Size", .number(record.facts.byteCount)),
            ("BuildTime", .text(ReadableNumber.seconds(record.duration))), ("Commit", .text(record.facts.commit)),
            ("Stages", .array(record.stages.map(stage))),
        ])
    }

    private static func stage(_ record: StageRecord) -> GoJSON {
        var members: [(key: String, value: GoJSON)] = [
            ("Name", .text(record.name)), ("DockerImageName", .text(record.facts.name)),
            ("DockerTag", .text(record.facts.tag)), ("DockerImageID", .text(record.facts.imageID.description)),
            ("DockerImageDigest", .text(record.facts.manifestDigest?.description ?? "")),
            ("CreatedAt", .number(record.facts.createdAt)), ("Size", .number(record.facts.byteCount)),
            ("SourceType", .text(record.pulledFrom?.rawValue ?? "")),
            ("BaseImagePulled", .bool(record.pulledFrom != nil && record.pulledFrom != .secondary)),
            ("Rebuilt", .bool(record.isRebuilt)), ("BuildTime", .text(ReadableNumber.seconds(record.duration))),
            ("Commit", .text(record.facts.commit)),
        ]
        // Not werf's: its readers pass over keys that they don't know, and without a mesh the report is werf's to the byte.
        if !record.nodes.isEmpty { members.append((key: "Nodes", value: .array(record.nodes.map(GoJSON.text)))) }
        return .object(members)
    }
}

package struct BuildReportCollision: Equatable, Sendable, CustomStringConvertible {
    /// `WERF_NAME_`
    package let prefix: String
    /// In the order of the file: the last one's values are what a reader gets.
    package let images: [String]

    package var description: String {
        "images \(images.joined(separator: " and ")) have the same keys \(prefix)… in an env report, so only those of "
            + "\(images.last ?? "") can be read; rename one, or use a .json report"
    }
}

// The copying of one `weft export`: everything is built, and every name is known.
import Images
package import Publishing
package import Reports

package struct ExportJob: Sendable {
    package struct Item: Sendable {
        let record: ImageRecord
        /// At the target.
        package let name: String
        let date: SourceDate?

        package init(_ record: ImageRecord, name: String, date: SourceDate?) {
            self.record = record
            self.name = name
            self.date = date
        }

        /// As people see it.
        var image: String { record.name.isEmpty ? "~" : record.name }
    }

    private let stages: StageExport
    package let target: ExportTarget
    package let labels: [String: String]
    let items: [Item]

    package init(export: StageExport, target: ExportTarget, labels: [String: String], items: [Item]) {
        stages = export
        self.target = target
        self.labels = labels
        self.items = items
    }

    /// Cancelled it removes half a file, and a push leaves no tag.
    package func run(in session: BuildSession) async throws {
        var images: [(item: Item, image: ExportedContent)] = []
        for item in items {
            images.append((item, try await stages.content(of: item.record, adding: labels, date: item.date)))
        }
        let export = stages.export
        switch target {
        case .registry:
            for (item, image) in images {
                let reference = try target.reference(item.name)
                try session.waitOutOutages(of: reference.repository)
                try await export.push(image, to: reference, subject: item.image)
            }
        case .layout(let path, _):
            let entries = images.map { OCILayout.Entry(content: $0.image, name: $0.item.name) }
            try await OCILayout(export, at: path).write(entries)
        case .archive(let path, _):
            let entries = try images.map { item, content in
                guard case .image(let image) = content else {
                    throw ExportTarget.noIndexInArchive(item.image, platforms: item.record.platforms.map(\.platform))
                }
                return DockerArchive.Entry(image: image, name: try target.reference(item.name))
            }
            try await DockerArchive(export).write(entries, to: path)
        }
    }

    /// A line for each image.
    package var summary: [String] { items.map { "exported \($0.image) as \(place($0.name))" } }

    /// Without what every name of Docker Hub begins with.
    private func familiar(_ name: String) -> String {
        (try? target.reference(name)).map(DockerArchive.familiar) ?? name
    }

    /// How other tools name what was written.
    private func place(_ name: String) -> String {
        switch target {
        case .registry: name
        case .layout(let path, _): "oci:\(path):\(name)"
        case .archive(let path, _): "docker-archive:\(path):\(familiar(name))"
        }
    }
}

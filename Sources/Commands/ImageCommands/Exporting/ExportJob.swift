// Writes the built images of one `weft export` to its targets.
package import BuildDriver
import CommandSupport
import DockerOutputs
package import Fetching
import FoundationEssentials
import Git
import Images
import ProjectLoading
import Projects
import Publishing
package import Reports
import Stages
import SystemPackage

package struct ExportJob: Sendable {
    private struct Item {
        let image: ProjectImage
        let record: ImageRecord
        let sourceDate: Int64?

        /// The name for people.
        var title: String { record.name.isEmpty ? "~" : record.name }
    }

    private let session: BuildSession
    private let stages: StageExport
    private let labels: [String: String]
    private let records: [ImageRecord]
    private let items: [Item]

    /// - Parameter dates: `SOURCE_DATE_EPOCH` by image.
    package init(
        _ names: [String], among records: [ImageRecord], dates: [String: Int64], labels: [String: String],
        in session: BuildSession, from fetcher: LayerFetcher
    ) throws {
        self.session = session
        self.labels = labels
        self.records = records
        stages = try session.environment.export(of: session.opened.project, from: fetcher)
        items = try names.map { name in
            guard let image = session.opened.project.image(named: name),
                let record = records.first(where: { $0.name == name })
            else { throw UsageError("the image \(name) was not built") }
            return Item(image: image, record: record, sourceDate: dates[name])
        }
    }

    /// Gives a line for each image. When it is cancelled, it leaves no half of a file, and no tag.
    package func write(to target: ExportTarget) async throws -> [String] {
        let project = session.opened.project.name
        var summary: [String] = []
        var named: [(item: Item, name: String, content: ExportedContent)] = []
        for item in items {
            let tag = item.record.facts.tag
            if let plan = try target.plan(for: item.image, project: project, contentTag: tag, labels: labels) {
                summary += try await write(item, as: plan).map { "exported \(item.title): \($0)" }
                continue
            }
            let name = try target.name(of: item.image.name, project: project, contentTag: tag)
            named.append((item, name, try await content(of: item)))
            summary.append("exported \(item.title) as \(try Self.place(name, at: target))")
        }
        switch target {
        case .attributes: break
        case .registry:
            for (item, name, content) in named {
                let reference = try target.reference(name)
                try session.waitOutOutages(of: reference.repository)
                try await stages.export.push(content, to: reference, subject: item.title)
            }
        case .layout(let path, _):
            try await OCILayout(stages.export, at: path).write(named.map { OCILayout.Entry(content: $2, name: $1) })
        case .archive(let path, _):
            let entries = try named.map { item, name, content in
                guard case .image(let image) = content else {
                    throw ExportTarget.noIndexInArchive(item.title, platforms: item.record.platforms.map(\.platform))
                }
                return DockerArchive.Entry(image: image, name: try target.reference(name))
            }
            try await DockerArchive(stages.export).write(entries, to: path)
        }
        return summary
    }

    private func write(_ item: Item, as plan: OutputPlan) async throws -> [String] {
        for repository in plan.pushRepositories { try session.waitOutOutages(of: repository) }
        // The next command then knows the files as weft's own, and not as changes of the project.
        let current = FilePath(FileManager.default.currentDirectoryPath)
        let files = session.opened.git.map {
            OutputFiles(plan.files.map { current.pushing(FilePath($0)) }, in: $0.repository)
        }
        defer { files?.record() }
        let source = OutputSource(sourceDate: item.sourceDate) {
            try await stages.through($0).images(of: item.record, among: records, with: $1)
        }
        return try await plan.write(source, through: stages.export, threads: session.environment.threads).summary
    }

    private func content(of item: Item) async throws -> ExportedContent {
        var changes = ImageExport.Changes()
        changes.labels = labels
        changes.sourceDate = item.sourceDate
        let images = try await stages.images(of: item.record, among: records, with: changes)
        return item.record.platforms.isEmpty ? .image(images[0].image) : .index(images)
    }

    /// How other tools name what was written.
    private static func place(_ name: String, at target: ExportTarget) throws -> String {
        switch target {
        case .registry, .attributes: name
        case .layout(let path, _): "oci:\(path):\(name)"
        case .archive(let path, _): "docker-archive:\(path):\(DockerArchive.familiar(try target.reference(name)))"
        }
    }
}

// The outputs of one `weft docker build`: checked before the build, written after it.
package import BlobStore
package import Fetching
package import Images
package import Linux
package import Publishing
package import Reports

package struct OutputPlan: Sendable {
    package var warnings: [String] { [] }
    package var usesStandardOutput: Bool { false }
    package var pushRepositories: [RepositoryName] { [] }
    package var displayName: String? { nil }

    package init(_ flags: OutputFlags, platforms: [Platform]) throws {}

    package func write(
        _ record: ImageRecord, sourceDate: Int64?, export: ImageExport, supply: LayerSupply, store: Store,
        threads: BlockingThreads
    ) async throws -> WrittenOutputs {
        WrittenOutputs(imageID: nil, summary: [])
    }
}

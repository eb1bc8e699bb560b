// What the solver and a frontend exchange to start an image before its dependencies are published.
package import Images
package import Stages

/// An image whose layers are built, and whose publication is under way.
package struct UnpublishedImage: Sendable {
    /// Its root is scratch or a base.
    package let content: StageContent
    /// As `PublishRequest.platform`.
    package let platform: Platform?

    package init(content: StageContent, platform: Platform?) {
        self.content = content
        self.platform = platform
    }
}

package struct EarlyRequest: Sendable {
    package enum Dependency: Sendable {
        case published(PublishedStage)
        case unpublished(UnpublishedImage)
    }

    /// A place in `BuildRequest.targets`.
    package let image: Int
    /// The images of `BuildTarget.needs`, in that order.
    package let dependencies: [Dependency]

    package init(image: Int, dependencies: [Dependency]) {
        self.image = image
        self.dependencies = dependencies
    }
}

/// The first stages of an image's later expansion, as far as their keys do not depend on names that are still unknown.
package struct EarlySteps: Sendable {
    /// Bases and steps only.
    package let stages: [Stage]
    /// By stage number, the place in `EarlyRequest.dependencies` of the unpublished image that a base stands for. Such a
    /// base has the image's config and diff IDs. Its reference and manifest are never used.
    package let unpublishedBases: [Int: Int]

    package init(stages: [Stage], unpublishedBases: [Int: Int]) {
        self.stages = stages
        self.unpublishedBases = unpublishedBases
    }
}

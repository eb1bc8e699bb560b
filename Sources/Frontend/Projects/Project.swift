// A project as its werf.yaml describes it: checked values, ready for staging.
package import Images

/// What one reading of werf.yaml gave. Every reference in it is known to resolve; `images` has no cycles.
package struct Project: Sendable, Equatable {
    /// `project` of the meta document, or the name that the caller put in its place. At most 50 characters.
    package let name: String
    /// Always 1 in the present format.
    package let configVersion: Int
    package let meta: ProjectMeta
    /// In the order of the file; a document with a list of names gives one value per name.
    package let images: [ProjectImage]
    /// The documents of `rendered` that define images, in the order of the file.
    package internal(set) var sections: [ImageSection] = []
    /// The file after its templates were executed.
    package let rendered: String
    /// The path that was read, relative to the project's root.
    package let configPath: String
    /// Whether giterminism allows `--use-custom-tag`.
    package internal(set) var allowsCustomTags = false
    package internal(set) var werfVersion = WerfVersion.undecided
    /// A flag, a variable or the comment in werf.yaml names the version.
    package internal(set) var isWerfVersionStated = false
    /// The first key that only werf 2 accepts.
    package internal(set) var keyOfWerf2: VersionKey?
    /// The differences that reading found; `versionDifference` adds those of Dockerfile images.
    var differences: [VersionDifference] = []
    var defaultPlatformImages: Set<String> = []
    /// In `images`, by name; the first of equal names.
    private let places: [String: Int]

    package init(
        name: String, configVersion: Int = 1, meta: ProjectMeta = ProjectMeta(), images: [ProjectImage],
        rendered: String = "", configPath: String = "werf.yaml"
    ) {
        self.name = name
        self.configVersion = configVersion
        self.meta = meta
        self.images = images
        self.rendered = rendered
        self.configPath = configPath
        places = Dictionary(images.enumerated().map { ($1.name, $0) }, uniquingKeysWith: { first, _ in first })
    }

    package func image(named name: String) -> ProjectImage? { places[name].map { images[$0] } }

    /// Whether the image has the host's platform only because nothing names another.
    package func hasDefaultPlatform(_ image: ProjectImage) -> Bool { defaultPlatformImages.contains(image.name) }
}

/// One document of the rendered file, and the images that it defines.
package struct ImageSection: Sendable, Equatable {
    package let names: [String]
    package let text: String
}

/// The part of the meta document that matters to building and publishing.
package struct ProjectMeta: Sendable, Equatable {
    /// `build.cacheVersion`: the default of images that have none; "" when absent.
    package var cacheVersion = ""
    /// `build.platform`, normalised; empty when absent.
    package var platforms: [Platform] = []
    /// `build.staged`: the default of images that don't say.
    package var staged = false
    /// `build.imageSpec`; it is already merged into the images.
    package var imageSpec: ImageSpec?
    /// `build.compression`: the default of images that have none.
    package var compression: ImageCompression?
    /// `cleanup.disable`
    package var cleanupDisabled = false
    /// `cleanup.disableGitHistoryBasedPolicy`: true also stops the publishing of commit metadata tags.
    package var gitHistoryBasedCleanupDisabled = false
    package var cleanup = CleanupConfig()
    /// `gitWorktree.forceShallowClone`
    package var forceShallowClone = false
    /// `gitWorktree.allowUnshallow`
    package var allowUnshallow = true
    /// `gitWorktree.allowFetchOriginBranchesAndTags`
    package var allowFetchOriginBranchesAndTags = true
    /// `deploy.namespace`: a template with `[[ ]]` as delimiters.
    package var namespace: String?
    /// `deploy.namespaceSlug`
    package var namespaceSlug = true

    package init() {}
}

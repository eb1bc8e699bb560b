// Collects the images of werf.yaml document by document, and checks them against each other at the end.

struct ImageList {
    private let context: DocumentContext
    private var images: [ProjectImage] = []
    private(set) var sections: [ImageSection] = []
    /// Of each Stapel image, with its index in `images`.
    private var bases: [(index: Int, reference: BaseReference)] = []
    private(set) var defaultPlatformImages: Set<String> = []
    private(set) var keys = VersionKeys()

    init(context: DocumentContext, meta: FieldReader) throws(ConfigError) {
        self.context = context
        try keys.add(meta: meta)
    }

    mutating func add(_ fields: FieldReader, text: String) throws(ConfigError) {
        let start = images.count
        if fields.has("dockerfile") {
            images += try ImageDocument(fields.node, context: context).images().map(ProjectImage.dockerfile)
        } else {
            for (image, base) in try StapelDocument(fields.node, context: context).images() {
                bases.append((images.count, base))
                images.append(.stapel(image))
            }
        }
        try keys.add(section: fields)
        if try context.namedPlatforms(of: fields).isEmpty {
            defaultPlatformImages.formUnion(images[start...].map(\.name))
        }
        sections.append(ImageSection(names: images[start...].map(\.name), text: text))
        let limits = context.options.limits
        guard images.count <= limits.images else {
            throw context.source.error(
                fields.node, "a project can have \(limits.images) images at most.", hint: limits.hint)
        }
    }

    /// Resolves the bases, after which `keys` is complete.
    mutating func resolve() throws(ConfigError) {
        let names = Set(images.map(\.name))
        for (index, reference) in bases {
            guard var image = images[index].stapel else { continue }
            image.base = try reference.resolved(for: image.name, among: names, context)
            images[index] = .stapel(image)
        }
        try ImageRelations(images: images).check()
        for image in images { keys.add(image) }
        keys.add(context.giterminism)
    }

    /// Returns the images by the rules of `version`.
    func images(for version: WerfVersion) throws(ConfigError) -> [ProjectImage] {
        var excludes = AutomaticExcludes(limits: context.options.limits, version: version)
        return try images.map { (image) throws(ConfigError) in
            switch image {
            case .dockerfile(var image):
                image.werfVersion = version
                return .dockerfile(image)
            case .stapel(var image):
                image.werfVersion = version
                image.completeStageDependencies(for: version)
                try excludes.add(to: &image)
                return .stapel(image)
            }
        }
    }

    func differences() throws(ConfigError) -> [VersionDifference] {
        try zip(images(for: .two), images(for: .three)).compactMap { two, three in
            guard case .stapel(let two) = two, case .stapel(let three) = three else { return nil }
            return VersionDifference.first(between: two, and: three)
        }
    }
}

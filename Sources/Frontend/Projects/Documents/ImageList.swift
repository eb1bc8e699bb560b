// Collects the images of werf.yaml document by document, and checks them against each other at the end.

struct ImageList {
    private let context: DocumentContext
    private var images: [ProjectImage] = []
    private(set) var sections: [ImageSection] = []
    /// Of each Stapel image, with its index in `images`.
    private var bases: [(index: Int, reference: BaseReference)] = []
    private var excludes: AutomaticExcludes

    init(context: DocumentContext) {
        self.context = context
        excludes = AutomaticExcludes(limits: context.options.limits, version: context.options.werfVersion)
    }

    mutating func add(_ fields: FieldReader, text: String) throws(ConfigError) {
        let start = images.count
        if fields.has("dockerfile") {
            images += try ImageDocument(fields.node, context: context).images().map(ProjectImage.dockerfile)
        } else {
            for (image, base) in try StapelDocument(fields.node, context: context).images(&excludes) {
                bases.append((images.count, base))
                images.append(.stapel(image))
            }
        }
        sections.append(ImageSection(names: images[start...].map(\.name), text: text))
        let limits = context.options.limits
        guard images.count <= limits.images else {
            throw context.source.error(
                fields.node, "a project can have \(limits.images) images at most.", hint: limits.hint)
        }
    }

    mutating func resolved() throws(ConfigError) -> [ProjectImage] {
        let names = Set(images.map(\.name))
        for (index, reference) in bases {
            guard var image = images[index].stapel else { continue }
            image.base = try reference.resolved(for: image.name, among: names, context)
            images[index] = .stapel(image)
        }
        try ImageRelations(images: images).check()
        return images
    }
}

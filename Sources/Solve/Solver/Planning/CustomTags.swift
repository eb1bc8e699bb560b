// Further tags of final images (`--add-custom-tag`): every image gets good ones of its own, or nothing is built
// (Tags.md#custom-tags).

package struct CustomTags: Sendable {
    private let templates: [TagTemplate]
    private let images: Set<String>

    /// - Parameter images: the final ones that the user asked for; those that are only needed by them get no tags.
    package init(_ written: [String], of images: [String]) throws(TagTemplate.Failure) {
        var templates: [TagTemplate] = []
        for text in written { templates.append(try TagTemplate(text)) }
        self.templates = templates
        self.images = Set(images)
        try check(images)
    }

    /// In the order of their templates, each once.
    package func tags(of image: String, contentTag: String) -> [String] {
        guard images.contains(image) else { return [] }
        var seen: Set<String> = []
        return templates.map { $0.text(TagTemplate.Values(image: image, contentTag: contentTag)) }
            .filter { seen.insert($0).inserted }
    }

    /// werf compares the images of one template only; here no two images share a tag, whatever gave it.
    private func check(_ images: [String]) throws(TagTemplate.Failure) {
        var owners: [String: String] = [:]
        for image in images {
            let shown = image.isEmpty ? "~" : image
            for tag in tags(of: image, contentTag: TagTemplate.contentTagStub) {
                guard Slug.isTag(tag) else { throw Self.unfit(tag, shown) }
                if let owner = owners.updateValue(shown, forKey: tag) {
                    throw TagTemplate.Failure(
                        description: "the images \(owner) and \(shown) would share the tag \(tag): add %image% to it")
                }
            }
        }
    }

    private static func unfit(_ tag: String, _ image: String) -> TagTemplate.Failure {
        TagTemplate.Failure(
            description: "the image \(image) can't be tagged \"\(tag)\": a tag has up to \(Slug.tagLengthMax) "
                + "letters, digits, _, . and -, and can't begin with . or -; %image_safe_slug% is always valid"
        )
    }
}

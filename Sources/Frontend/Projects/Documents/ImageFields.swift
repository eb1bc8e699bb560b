// The fields that Dockerfile and Stapel images read in the same way.

extension FieldReader {
    /// `image`: [""] for the nameless image.
    func imageNames() throws(ConfigError) -> [String] {
        guard let pair = pair("image") else {
            throw source.error(
                node, "an image section needs `image`.",
                hint: "Write `image: NAME`, or `image: ~` for a single nameless image.")
        }
        if pair.value.isNull { return [""] }
        let names = try stringOrStrings("image") ?? []
        guard !names.isEmpty else { throw error("image", "`image` has no name.") }
        return try names.map { (name, node) throws(ConfigError) in try imageName(name, at: node) }
    }

    func imageName(_ name: String, at node: YAMLNode) throws(ConfigError) -> String {
        guard !name.isEmpty else { throw source.error(node, "an image's name can't be empty.") }
        guard name.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw source.error(node, "an image's name can't contain control characters.")
        }
        return name
    }

    /// Steps run in the host's network, in none, or, with `default`, in whatever the build gives to steps.
    func network() throws(ConfigError) -> String? {
        guard let name = try nonEmpty("network") else { return nil }
        guard ["default", "host", "none"].contains(name) else {
            throw error(
                "network", "the network `\(name)` is not supported by this version of weft.",
                hint: "`network` takes default, host or none.")
        }
        return name
    }
}

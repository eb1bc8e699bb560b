// `cache` of a node's config: the repository of the mesh's remote cache.
package import Images

package struct RemoteCacheSettings: Equatable, Sendable {
    package let repository: RepositoryName
    /// The directory of a `config.json`; nil for that of the node's user.
    package let dockerConfig: String?
    package let allowsPlainHTTP: Bool
    package let hasMounts: Bool

    static func read(_ root: SectionReader, hasMesh: Bool) throws(SettingsError) -> RemoteCacheSettings? {
        guard let section = try root.section("cache") else { return nil }
        guard hasMesh else {
            throw root.refuse("cache", section.node, "is only for the nodes of a mesh.", "Remove it.")
        }
        let node = try section.required("repo", section.value("repo"))
        let text = try section.text(of: node, "repo")
        // The text is not shown, as a password may stand in it. A name without a host would send all layers to Docker Hub.
        guard let repository = try? RepositoryName(text),
            repository.registry != RepositoryName.dockerHub || text.contains("docker.io/")
        else {
            throw section.refuse(
                "repo", node, "is not a repository with its registry.",
                "Write it as in `registry.example.com/weft-cache`, without a scheme or a tag.")
        }
        return RemoteCacheSettings(
            repository: repository, dockerConfig: try section.dockerConfig(for: repository.registry),
            allowsPlainHTTP: try section.bool("plainHTTP") ?? false, hasMounts: try section.bool("mounts") ?? true)
    }
}

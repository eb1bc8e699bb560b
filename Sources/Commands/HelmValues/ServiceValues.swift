// The values that werf gives a Helm chart, as YAML (HelmValues.md#the-values).
package import CommandSupport
import Digests
import GoCompat
import Images
package import Projects
import Templates

package struct ServiceValues: Sendable {
    package enum ImageSet: Sendable {
        case none
        /// Placeholders for the images of these names.
        case stubs([String])
        /// Without a repo, that of the first final image.
        case built([ChartImage], repo: String?)
    }

    private let project: String
    private let environment: String
    private let namespace: String
    private let commit: CommitFacts
    /// The bytes of Docker's config.json.
    package var dockerConfig: [UInt8]?
    package var hasGlobal = true
    package var hasGlobalEnv = true

    private static let stubRepo = "REPO"
    private static let stubTag = "TAG"

    package init(project: String, environment: String, namespace: String, commit: CommitFacts) {
        self.project = project
        self.environment = environment
        self.namespace = namespace
        self.commit = commit
    }

    package func yaml(_ images: ImageSet) throws(UsageError) -> String {
        let date = TemplateValue.map(of: ["human": .string(commit.humanDate), "unix": .int(commit.unixDate)])
        var werf: [String: TemplateValue] = [
            "name": .string(project), "version": .string(Program.version), "namespace": .string(namespace),
            "repo": .string(""), "commit": .map(of: ["hash": .string(commit.hash), "date": date]),
        ]
        var named: [String: [String: TemplateValue]] = [:]
        switch images {
        case .none: break
        case .stubs(let names):
            let stub = Self.fields(
                registry: "REGISTRY", path: "NAMESPACE/NAME", image: Self.stubRepo, repo: Self.stubRepo,
                tag: Self.stubTag, digest: "DIGEST")
            werf["repo"] = .string(Self.stubRepo)
            werf["is_stub"] = .bool(true)
            werf["stub_image"] = stub["ref_tag"]
            for name in names { named[name] = stub }
        case .built(let built, let repo):
            werf["repo"] = .string(repo ?? (built.first(where: \.isFinal) ?? built.first)?.repo ?? "")
            for image in built { named[image.name] = Self.fields(of: image) }
            if let nameless = named.removeValue(forKey: "") {
                werf["is_nameless_image"] = .bool(true)
                werf["nameless_image"] = nameless["ref_tag"]
            }
        }
        let env: TemplateValue? = environment.isEmpty ? nil : .string(environment)
        let config = dockerConfig.map { TemplateValue.string(Base64.encode($0)) }
        werf["env"] = env
        var shared = werf
        shared["images"] = .map(of: named.mapValues { .map(of: $0) })
        shared["dockerconfigjson"] = config
        werf["image"] = .map(of: named.compactMapValues { $0["ref_tag"] })
        werf["tag"] = .map(of: named.compactMapValues { $0["tag"] })
        var values: [String: TemplateValue] = [:]
        var global: [String: TemplateValue] = [:]
        global["werf"] = .map(of: shared)
        if hasGlobalEnv { global["env"] = env }
        values["werf"] = .map(of: werf)
        values["dockerconfigjson"] = config
        if hasGlobal { values["global"] = .map(of: global) }
        do { return try YAMLWriter.write(.map(of: values), TemplateBudget(TemplateLimits())) + "\n" } catch {
            throw UsageError("can't write the values: \(error.problem)")
        }
    }

    private static func fields(of image: ChartImage) -> [String: TemplateValue] {
        let host = image.repository.registry
        let path = image.repository.path
        // go-containerregistry's name for it.
        let registry = host == RepositoryName.dockerHub ? "index.docker.io" : host
        return fields(
            registry: registry, path: path, image: "\(registry)/\(path)", repo: image.repo, tag: image.tag,
            digest: image.digest.description)
    }

    private static func fields(
        registry: String, path: String, image: String, repo: String, tag: String, digest: String
    ) -> [String: TemplateValue] {
        let parts = path.split(separator: "/").map(String.init)
        let name = parts.last ?? ""
        let fields: [String: String] = [
            "registry": registry, "repository": path, "name": name, "image": image,
            "namespace": parts.count > 1 ? parts.dropLast().joined(separator: "/") : ".",
            "tag": tag, "digest": digest, "tag_digest": "\(tag)@\(digest)",
            "ref_tag": "\(repo):\(tag)", "ref": "\(repo):\(tag)@\(digest)",
            "repository_tag": "\(path):\(tag)", "repository_ref": "\(path):\(tag)@\(digest)",
            "name_tag": "\(name):\(tag)", "name_ref": "\(name):\(tag)@\(digest)",
        ]
        return fields.mapValues(TemplateValue.string)
    }
}

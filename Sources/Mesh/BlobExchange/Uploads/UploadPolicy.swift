// Decides whether a node uploads for a client, and under which rule of its config.
import Images
package import Settings

package struct UploadPolicy: Sendable {
    enum Decision: Equatable {
        /// The index of the rule.
        case allowed(rule: Int)
        case unconfigured
        case classRefused(reason: String)
        case addressRefused(reason: String)
    }

    let rules: [UploadRule]
    private let buildClass: @Sendable (String) -> BuildClass?
    private let names: RepoNames

    /// - Parameter buildClass: finds a class among those that are in force.
    package init(_ settings: NodeSettings, buildClass: @escaping @Sendable (String) -> BuildClass?) {
        rules = settings.uploads
        names = settings.repoNames
        self.buildClass = buildClass
    }

    /// - Parameters:
    ///   - certified: the classes in the client's certificate.
    ///   - repository: that of its scope.
    func decide(_ request: UploadRequest, certified: some Collection<String>, repository: String = "") -> Decision {
        guard !rules.isEmpty else { return .unconfigured }
        if let reason = classRefusal(request, certified: certified, repository: repository) {
            return .classRefused(reason: reason)
        }
        let registry = request.repository.registry
        guard let rule = rules.firstIndex(where: { $0.applies(to: registry, buildClass: request.buildClass) }) else {
            return .addressRefused(
                reason: "`uploads` in its config does not list \(registry) for the class `\(request.buildClass)`")
        }
        return .allowed(rule: rule)
    }

    /// Nil when the client may publish to the repo, by the rule that voters apply.
    func classRefusal(_ request: UploadRequest, certified: some Collection<String>, repository: String = "") -> String?
    {
        guard certified.contains(request.buildClass) else { return "the client's certificate lacks the class" }
        let known = buildClass(request.buildClass)
        guard
            names.names(of: request.repository.description).contains(where: {
                known?.mayPublish(to: $0, from: repository) == true
            })
        else { return "the class `\(request.buildClass)` may not publish to \(request.repository)" }
        return nil
    }
}

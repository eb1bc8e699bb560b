// `cleanup` of the meta document.

extension MetaDocument {
    static func readCleanup(_ meta: FieldReader, into result: inout ProjectMeta) throws(ConfigError) {
        guard let cleanup = try meta.fields("cleanup") else { return }
        try cleanup.allow([
            "disable", "disableKubernetesBasedPolicy", "disableGitHistoryBasedPolicy",
            "disableBuiltWithinLastNHoursPolicy", "keepImagesBuiltWithinLastNHours", "keepPolicies",
        ])
        result.cleanupDisabled = try cleanup.bool("disable") ?? false
        result.gitHistoryBasedCleanupDisabled = try cleanup.bool("disableGitHistoryBasedPolicy") ?? false
        result.cleanup.disablesKubernetesPolicy = try cleanup.bool("disableKubernetesBasedPolicy") ?? false
        result.cleanup.disablesRecentPolicy = try cleanup.bool("disableBuiltWithinLastNHoursPolicy") ?? false
        if let hours = try cleanup.int("keepImagesBuiltWithinLastNHours") {
            result.cleanup.keepHours = hours
            result.cleanup.keepHoursLocation = cleanup.node("keepImagesBuiltWithinLastNHours").map(
                cleanup.source.location)
        }
        for policy in try cleanup.list("keepPolicies") ?? [] {
            result.cleanup.keepPolicies.append(try keepPolicy(policy, in: cleanup.source))
        }
    }

    private static func keepPolicy(_ node: YAMLNode, in source: ConfigSource) throws(ConfigError) -> KeepPolicy {
        let policy = try FieldReader(node, in: source, section: "a keep policy")
        try policy.allow(["references", "imagesPerReference"])
        guard let references = try policy.fields("references") else {
            throw source.error(node, "a keep policy needs `references`.")
        }
        try references.allow(["branch", "tag", "limit"])
        let branch = try references.string("branch") ?? ""
        let tag = try references.string("tag") ?? ""
        guard branch.isEmpty != tag.isEmpty else {
            throw source.error(references.node, "`references` needs exactly one of `branch` and `tag`.")
        }
        return KeepPolicy(
            isTag: branch.isEmpty, pattern: branch + tag, references: try keepLimit(try references.fields("limit")),
            images: try keepLimit(try policy.fields("imagesPerReference")), location: source.location(references.node))
    }

    private static func keepLimit(_ limit: FieldReader?) throws(ConfigError) -> KeepPolicy.Limit? {
        guard let limit else { return nil }
        try limit.allow(["last", "in", "operator"])
        let last = try limit.int("last")
        let period = try limit.string("in")
        let name = try limit.string("operator") ?? "And"
        guard ["And", "Or"].contains(name) else {
            throw limit.error("operator", "`operator` must be And or Or, not \(name).")
        }
        return KeepPolicy.Limit(
            last: last, period: period, isOr: name == "Or",
            location: limit.source.location(limit.node("in") ?? limit.node))
    }
}

// Why a tag stays.
import Images

package struct KeepReason: Hashable, Sendable {
    /// In werf's words where werf has the rule.
    package let rule: String
    /// The reference, workload or tag that the rule applies to; may be empty.
    package let detail: String

    package init(_ rule: String, detail: String = "") {
        self.rule = rule
        self.detail = detail
    }

    static func gitPolicy(_ reference: String) -> Self { Self("git policy", detail: reference) }
    static func inUse(by user: String) -> Self { Self("used in Kubernetes", detail: user) }
    static func recent(hours: Int) -> Self { Self("built within last \(hours) hours") }
    static let keepList = Self("keep list")
    static func ancestor(of tag: String) -> Self { Self("ancestor", detail: tag) }
    static func importSource(of tag: String) -> Self { Self("import source", detail: tag) }
    static func dependencySource(of tag: String) -> Self { Self("dependency source", detail: tag) }
    static func platform(of index: String) -> Self { Self("image index platform", detail: index) }
    static func sharedManifest(with tag: String) -> Self { Self("shares a manifest", detail: tag) }
    static func variant(of tag: String) -> Self { Self("variant on a kept parent", detail: tag) }
    static func otherProject(_ name: String) -> Self { Self("other project", detail: PrintableText.quoted(name)) }
    static let keptInPrimary = Self("found in repo")
    static let disabled = Self("cleanup disabled")
    static let concurrentBuild = Self("used during cleanup")
    /// Of service tags and foreign tags, which no report lists.
    static let needed = Self("needed")
}

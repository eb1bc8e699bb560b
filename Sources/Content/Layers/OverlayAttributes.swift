// The extended attributes in which overlayfs keeps its own state, and how a layer's attributes stay apart from them.
import Linux

/// Rootless overlays are mounted with `userxattr`, and use `user.overlay.*`, which a layer may carry too. Such an attribute
/// is stored as `user.overlay.overlay.*`: it then steers no overlay, and from Linux 6.7 on a step sees it under its own name
/// (Documentation/filesystems/overlayfs.rst, "Nesting overlayfs mounts").
struct OverlayAttributes: Sendable {
    static let current = OverlayAttributes(isRootless: UserNamespace.isActive)

    private let prefix: [UInt8]
    private let escapedPrefix: [UInt8]
    private let isRootless: Bool
    let opaque: ExtendedAttribute
    /// A file with one of these holds only part of its contents; weft's own mounts never make them.
    let partial: [[UInt8]]

    init(isRootless: Bool) {
        let prefix = Array((isRootless ? "user.overlay." : "trusted.overlay.").utf8)
        self.prefix = prefix
        self.isRootless = isRootless
        escapedPrefix = prefix + "overlay.".utf8
        opaque = ExtendedAttribute(name: prefix + "opaque".utf8, value: [UInt8(ascii: "y")])
        partial = [prefix + "redirect".utf8, prefix + "metacopy".utf8]
    }

    /// The name on disk of a layer's attribute.
    func stored(_ name: [UInt8]) -> [UInt8] {
        isRootless && name.starts(with: prefix) ? escapedPrefix + name.dropFirst(prefix.count) : name
    }

    /// The name in a layer of an attribute on disk; nil for one that layers do not carry.
    func carried(_ name: [UInt8]) -> [UInt8]? {
        guard isRootless, name.starts(with: prefix) else { return ExtendedAttribute.isCarried(name) ? name : nil }
        return name.starts(with: escapedPrefix) ? prefix + name.dropFirst(escapedPrefix.count) : nil
    }
}

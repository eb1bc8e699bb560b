// Writes an overlay layer that gives one stack of layers files of another.
package import Layers
import Linux

/// The layer's files are hard links, so neither stack may ever change a file in place. The work is proportional to the
/// layers that the stacks do not share.
package struct LayerDelta {
    /// The rule says which differences the layer takes from the source.
    package enum Rule {
        /// The layer makes the stack equal to the source.
        case all
        /// It brings back each entry of the source that the stack lacks or has with another content. Additions stay, and
        /// so do mere changes of time.
        case restore
        /// It takes what the source has changed since a common ancestor. A directory in which both have changed an entry
        /// differently stays as it is, with all below it: a database must keep its own journal.
        ///
        /// What it takes elsewhere, such as a stamp, may vouch for a change that it leaves out. So it fails if that directory
        /// has an entry which only the source has changed. A strict merge fails at any conflict.
        case merge(ancestor: MergedDirectory, isStrict: Bool)

        fileprivate func child(_ name: [UInt8]) throws -> Rule {
            guard case .merge(let ancestor, let isStrict) = self else { return self }
            return .merge(ancestor: try ancestor.child(name), isStrict: isStrict)
        }
    }

    /// This is an entry that `restore` has brought back.
    package struct Restored {
        /// It begins with `.`, which is the root.
        package let path: [UInt8]
        /// A program must open it to tell it from the stack's version: both are regular files that differ in nothing but
        /// their contents, and neither is empty.
        package let differsOnlyInside: Bool
    }

    private enum Action {
        case keep, take, descend, conflict
    }

    /// A draft is a directory of the new layer. It is created when it gets its first entry.
    private final class Draft {
        let path: [UInt8]
        private let make: () throws -> Directory
        private(set) var made: Directory?

        init(at path: [UInt8], _ make: @escaping () throws -> Directory) {
            self.path = path
            self.make = make
        }

        func path(of name: [UInt8]) -> [UInt8] { path + [UInt8(ascii: "/")] + name }

        @discardableResult func open() throws -> Directory {
            let directory = try made ?? make()
            made = directory
            return directory
        }
    }

    /// The number of entries that the layer adds, replaces or removes.
    package private(set) var count = 0
    /// A directory that comes back whole stands for all below it.
    package private(set) var restored: [Restored] = []
    /// False if a merge has failed, as it also does at a conflict in the root directory. The layer must not be used then.
    package private(set) var isMerged = true
    private let buffer = FileBuffer()

    /// - Parameter layer: an empty directory.
    package init(_ rule: Rule, of source: MergedDirectory, over stack: MergedDirectory, into layer: Directory) throws {
        let root = Draft(at: [UInt8(ascii: ".")]) { layer }
        try root.open()
        try write(rule, of: source, over: stack, into: root, depth: 0)
    }

    private mutating func write(
        _ rule: Rule, of source: MergedDirectory, over stack: MergedDirectory, into draft: Draft, depth: Int
    ) throws {
        try TreeListing.require(depth: depth)
        let ancestor: MergedDirectory? = if case .merge(let ancestor, _) = rule { ancestor } else { nil }
        var actions: [(name: [UInt8], action: Action)] = []
        for name in try source.names(differingFrom: ancestor ?? stack) {
            try Task.checkCancellation()
            let action = try action(rule, for: name, of: source, over: stack)
            if action == .conflict, case .merge(let ancestor, let isStrict) = rule {
                isMerged = try depth > 0 && !isStrict && !hasOwnChange(source, stack, since: ancestor, depth: depth)
                return
            }
            if action != .keep { actions.append((name, action)) }
        }
        for (name, action) in actions where isMerged {
            let entry = try source.entry(name)
            if action == .take { count += 1 }
            if action == .take, case .restore = rule, let entry {
                let isInside = try stack.entry(name).map { Self.differOnlyInside(entry.status, $0.status) } ?? false
                restored.append(Restored(path: draft.path(of: name), differsOnlyInside: isInside))
            }
            guard entry?.isDirectory == true else {
                if let entry {
                    try draft.open().makeHardLink(name, to: name, in: entry.holder)
                } else {
                    try draft.open().makeWhiteout(name)
                }
                continue
            }
            let child = Draft(at: draft.path(of: name)) {
                try draft.open().makeDirectory(name)
                return try draft.open().child(name)
            }
            if action == .take { try child.open() }
            // A directory that is taken comes whole.
            let inner = action == .take ? .all : try rule.child(name)
            try write(inner, of: source.child(name), over: stack.child(name), into: child, depth: depth + 1)
        }
        try finish(draft, rule, source: source.top, stack: stack.top)
    }

    /// Whether the source has added, changed or removed an entry that the stack has left alone.
    private func hasOwnChange(
        _ source: MergedDirectory, _ stack: MergedDirectory, since ancestor: MergedDirectory, depth: Int
    ) throws -> Bool {
        try TreeListing.require(depth: depth)
        return try source.names(differingFrom: ancestor).contains { name in
            try Task.checkCancellation()
            let wanted = try source.entry(name)
            let present = try stack.entry(name)
            guard wanted?.isDirectory == true, present?.isDirectory == true else {
                let earlier = try ancestor.entry(name)
                return try areEqual(present, earlier, name) && !areEqual(wanted, earlier, name)
            }
            return try hasOwnChange(
                source.child(name), stack.child(name), since: ancestor.child(name), depth: depth + 1)
        }
    }

    private func action(_ rule: Rule, for name: [UInt8], of source: MergedDirectory, over stack: MergedDirectory) throws
        -> Action
    {
        let wanted = try source.entry(name)
        let present = try stack.entry(name)
        if wanted?.isDirectory == true, present?.isDirectory == true { return .descend }
        switch rule {
        case .all: return wanted?.status.identity == present?.status.identity ? .keep : .take
        case .restore: return try wanted == nil || areEqual(wanted, present, name) ? .keep : .take
        case .merge(let ancestor, _):
            let earlier = try ancestor.entry(name)
            if try areEqual(wanted, earlier, name) || areEqual(wanted, present, name) { return .keep }
            let isUntouched =
                try areEqual(present, earlier, name)
                && stack.child(name).names(differingFrom: ancestor.child(name)).isEmpty
            return isUntouched ? .take : .conflict
        }
    }

    private static func differOnlyInside(_ one: FileStatus, _ other: FileStatus) -> Bool {
        one.hasAccess(of: other) && [one, other].allSatisfy { $0.kind == .regular && $0.size > 0 }
    }

    /// Times do not count, nor do the entries of directories.
    private func areEqual(_ one: MergedDirectory.Entry?, _ other: MergedDirectory.Entry?, _ name: [UInt8]) throws
        -> Bool
    {
        guard let one, let other else { return one == nil && other == nil }
        if one.status.identity == other.status.identity || one.isDirectory && other.isDirectory { return true }
        guard one.status.kind == other.status.kind, one.status.size == other.status.size,
            one.status.hasAccess(of: other.status)
        else { return false }
        switch one.status.kind {
        case .regular:
            let files = (try one.holder.openFile(name), try other.holder.openFile(name))
            return try buffer.hash(files.0).content == buffer.hash(files.1).content
                && files.0.carriedAttributes() == files.1.carriedAttributes()
        case .symbolicLink:
            let limit = LayerLimits.standard.pathBytes
            return try one.holder.target(ofLink: name, atMost: limit)
                == other.holder.target(ofLink: name, atMost: limit)
        default: return one.status.device == other.status.device
        }
    }

    /// Metadata comes last, so that no entry inherits a default ACL or moves the directory's time.
    private mutating func finish(_ draft: Draft, _ rule: Rule, source: Directory?, stack: Directory?) throws {
        let preferred = if case .merge = rule { stack ?? source } else { source }
        guard let model = preferred else { return }
        if let present = try stack?.status(), case let wanted = try model.status() {
            let needsTime = if case .all = rule { wanted.modified != present.modified } else { false }
            if !wanted.hasAccess(of: present) {
                count += 1
                if case .restore = rule { restored.append(Restored(path: draft.path, differsOnlyInside: false)) }
            }
            if needsTime || !wanted.hasAccess(of: present) { try draft.open() }
        }
        try draft.made?.copyMetadata(of: model)
    }
}

extension Directory {
    package func copyMetadata(of model: Directory) throws {
        let status = try model.status()
        try file().setMetadata(
            owner: status.owner, group: status.group, permissions: status.permissions,
            attributes: model.file().carriedAttributes())
        try file().setModified(status.modified)
    }
}

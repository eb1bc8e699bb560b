// The keys `classes` and `login`, as one value for all nodes of a mesh (Policy.md).

package struct Policy: Equatable, Sendable {
    /// What a node does with the policy of its mesh.
    package enum Mode: String, CaseIterable, Codable, Sendable { case auto, required, ignored }

    /// At least one. A class without a memory limit has that of `CapacitySettings.unlimited`.
    package let classes: [BuildClass]
    package let login: LoginSettings?

    /// Admits no client: nobody is meant to have its class. It exists because clients take a node without any class for one
    /// that builds all.
    package static let closed = Policy(
        classes: [
            BuildClass(
                name: "awaiting-policy", network: .none, users: .auto, publish: [],
                memory: CapacitySettings.unlimited.memory, processes: BuildClass.usualProcesses,
                time: BuildClass.usualTime, reuse: [])
        ], login: nil)

    /// Rules that can never match are left to the caller, in `login.deadRules`: a node has to read a policy that an earlier
    /// release has checked.
    package static func read(_ text: String, from source: SettingsSource) throws(SettingsError) -> Self {
        let root = try SectionReader(
            try SettingsText(file: source.file).tree(text), path: "", table: PolicyKeys.table, source: source)
        // A node's default class may publish anywhere, which nobody who leaves the key out has asked for.
        guard try root.list("classes")?.isEmpty == false else {
            throw source.error(
                root.value("classes") ?? root.node, "a policy needs `classes`, since it replaces those of all nodes.",
                "`weft mesh policy show` prints those that are in force.")
        }
        let classes = try BuildClass.all(root, capacity: .unlimited)
        return Policy(classes: classes, login: try LoginSettings(root, classes: classes.map(\.name)))
    }
}

extension NodeSettings {
    /// The policy that these settings amount to.
    package var policy: Policy {
        let portable = classes.map { own in
            var item = own
            if item.memory == capacity.memory {
                item.memory = CapacitySettings.unlimited.memory
                item.setsMemory = false
            }
            return item
        }
        return Policy(classes: portable, login: login)
    }

    package var withoutLogin: Self { applying(Policy(classes: classes, login: nil)) }

    /// Only a node with the CA key takes `login`, and no class gets more memory than a node with slots has.
    package func applying(_ policy: Policy) -> Self {
        var settings = self
        settings.classes = policy.classes
        for index in settings.classes.indices where capacity.slots > 0 {
            settings.classes[index].memory = min(settings.classes[index].memory, capacity.memory)
        }
        settings.login = tls?.authorityKey == nil ? nil : policy.login
        return settings
    }
}

extension CapacitySettings {
    /// Stands in for the host while a policy is read.
    static let unlimited = Self(
        slots: 0, transfers: 1, memory: memoryRange.upperBound, disk: nil, reserve: nil, users: defaultUsers)
}

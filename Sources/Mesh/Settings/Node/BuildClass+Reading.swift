// `classes` of a node's config or a policy: the limits and permissions of builds.

extension BuildClass {
    private static let processRange = 16...1_000_000
    private static let timeRange: ClosedRange<Duration> = .seconds(1) ... .seconds(7 * 86_400)

    static func all(_ root: SectionReader, capacity: CapacitySettings) throws(SettingsError) -> [BuildClass] {
        guard let sections = try root.sections("classes"), !sections.isEmpty else { return [fallback(capacity)] }
        var classes: [BuildClass] = []
        for section in sections {
            let next = try BuildClass(section, capacity: capacity)
            guard !classes.contains(where: { $0.name == next.name }) else {
                throw section.source.error(
                    section.node, "the class `\(next.name)` is defined twice.", "Keep one of the two.")
            }
            classes.append(next)
        }
        try checkReuse(sections, names: classes.map(\.name))
        return classes
    }

    private static func fallback(_ capacity: CapacitySettings) -> BuildClass {
        BuildClass(
            name: "default", network: .nat, users: .own, publish: RepoPattern("**").map { [$0] } ?? [],
            memory: capacity.memory, processes: usualProcesses, time: usualTime, reuse: [])
    }

    private static func checkReuse(_ sections: [SectionReader], names: [String]) throws(SettingsError) {
        for section in sections {
            for item in try section.list("reuse") ?? [] {
                let name = try section.text(of: item, "reuse")
                guard !names.contains(name) else { continue }
                throw section.refuse(
                    "reuse", item, "names `\(SettingsText.shown(name))`, which is not a class in this file.",
                    "Defined classes are \(names.joined(separator: ", ")).")
            }
        }
    }

    private init(_ section: SectionReader, capacity: CapacitySettings) throws(SettingsError) {
        name = try section.required("name", try section.name("name"))
        network = try section.word("network", Network.self) ?? .nat
        users = try section.word("users", Users.self) ?? .own
        publish = try section.patterns("publish", mayNameRepository: true) ?? []
        memory = try section.size("memory", in: CapacitySettings.memoryRange) ?? capacity.memory
        processes = try section.integer("processes", in: Self.processRange) ?? Self.usualProcesses
        time = try section.span("time", in: Self.timeRange) ?? Self.usualTime
        reuse = try section.names("reuse") ?? []
        reusesSecrets = try section.bool("reuseSecrets") ?? false
        shellTime = try section.span("shellTime", in: .zero ... .seconds(12 * 3_600)) ?? shellTime
        registries = try section.list("registries")?.map { item throws(SettingsError) in
            try section.registry(item, "registries")
        }
        setsMemory = section.value("memory") != nil
        guard memory <= capacity.memory || capacity.slots == 0 || !setsMemory else {
            throw section.refuse(
                "memory", section.value("memory") ?? section.node,
                "exceeds the total of \(ByteSize(bytes: capacity.memory)) for all stages.",
                "Lower it, or raise `capacity.memory`.")
        }
    }
}

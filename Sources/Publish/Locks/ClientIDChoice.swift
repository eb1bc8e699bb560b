// Finds the client id that everybody uses for a repo, or is the first to write one there (Publishing.md#client-id).

/// The small tags of a repo.
package protocol ClientIDTags: Sendable {
    func tags() async throws -> [String]
    func put(_ tag: String) async throws
}

/// Asked by many stages at once it looks once: two looks could write two ids.
actor ClientIDChoice {
    private let tags: any ClientIDTags
    private let pause: Duration
    private let now: @Sendable () -> Int64
    private let make: @Sendable () async throws -> String
    private var chosen: String?
    private var isChoosing = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    init(
        _ tags: any ClientIDTags, pause: Duration, now: @escaping @Sendable () -> Int64,
        make: @escaping @Sendable () async throws -> String
    ) {
        self.tags = tags
        self.pause = pause
        self.now = now
        self.make = make
    }

    func id() async throws -> String {
        while isChoosing { await withCheckedContinuation { waiting.append($0) } }
        if let chosen { return chosen }
        isChoosing = true
        defer {
            isChoosing = false
            for continuation in waiting { continuation.resume() }
            waiting = []
        }
        let name = try await choose()
        chosen = name
        return name
    }

    private func choose() async throws -> String {
        if let known = ClientID.oldest(in: try await tags.tags()) { return known.name }
        let own = ClientID(try await make(), now: now())
        try await tags.put(own.tag)
        // Others may have found none, too: after this all have written theirs, and see the same.
        try await ContinuousClock().sleep(for: pause)
        return ClientID.oldest(in: try await tags.tags())?.name ?? own.name
    }
}

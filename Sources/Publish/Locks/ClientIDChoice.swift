// Finds the client ID of a repo, or writes the first one (Publishing.md#client-id).

/// This is the access to a repo's tags that choosing a client ID needs.
package protocol ClientIDTags: Sendable {
    func tags() async throws -> [String]
    func put(_ tag: String) async throws
}

/// The actor chooses the client ID once, however many stages ask at the same time: two concurrent choices could write
/// two IDs.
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
        // Others may have found none either. After the pause all have written theirs, and see the same oldest one.
        try await ContinuousClock().sleep(for: pause)
        return ClientID.oldest(in: try await tags.tags())?.name ?? own.name
    }
}

// Lets the voters agree on repo aliases, so that a repo has one set of records whatever each config says.
package import Etcd
package import Images

/// These are the repo aliases that the ledger holds, which may differ from those of this node's config.
package struct AgreedNames: Sendable {
    package let names: RepoNames
    /// The revision at which they were agreed on. With 0 they never were, and each repo has one name.
    package let revision: Int64
    /// The earlier aliases, if this voter has just replaced them.
    package let replaced: RepoNames?

    package init(
        _ names: RepoNames = RepoNames(groups: []), revision: Int64 = 0, replaced: RepoNames? = nil
    ) {
        self.names = names
        self.revision = revision
        self.replaced = replaced
    }
}

extension MeshLedger {
    /// The most attempts after conflicts with other voters.
    private static let agreeingRoundsMax = 8

    /// Records the aliases of `voter`'s config, and returns those that count. The current ones stay until more configs
    /// say something else, so one forgotten host changes nothing.
    ///
    /// - Parameter voters: names of all whose configs count, besides that of `voter`. Empty where nodes speak to an etcd that
    ///   somebody else runs: there the config that changed last decides, since two that differ would take turns for ever.
    package static func agree(
        on own: RepoNames, as voter: String, among voters: [String], _ client: EtcdClient, prefix: String = "weft/"
    ) async throws -> AgreedNames {
        let others = Set(voters.filter { $0 != voter }.map { LedgerKeys.names(prefix, of: $0) })
        do {
            for _ in 0..<agreeingRoundsMax {
                let agreed = try await agreeOnce(
                    on: own, LedgerKeys.names(prefix), LedgerKeys.names(prefix, of: voter), others,
                    isVoted: !voters.isEmpty, client)
                if let agreed { return agreed }
            }
        } catch let error as EtcdError {
            throw LedgerError(error)
        }
        throw LedgerError.unavailable("the voters have not yet agreed on repo aliases")
    }

    /// Nil when another voter was faster.
    private static func agreeOnce(
        on own: RepoNames, _ key: [UInt8], _ ownKey: [UInt8], _ others: Set<[UInt8]>, isVoted: Bool,
        _ client: EtcdClient
    ) async throws -> AgreedNames? {
        let all = KeyRange.all(startingWith: key)
        let found = try await client.get(Get(all))
        let counting = found.pairs.first { $0.key == key }
        let text = Array(own.text.utf8)
        let before = counting?.value ?? []
        let agreed = AgreedNames(
            RepoNames(text: String(decoding: before, as: UTF8.self)), revision: counting?.modRevision ?? 0)
        let said = found.pairs.first { $0.key == ownKey }?.value
        let votes = found.pairs.filter { others.contains($0.key) }.map(\.value)
        func count(_ text: [UInt8]) -> Int { votes.count { $0 == text } }
        let decides = isVoted ? count(text) + 1 > count(before) : text != said ?? []
        let isNews = text != before && decides
        guard isNews || text != said else { return agreed }
        var puts = [Transaction.Operation.put(key: ownKey, value: text)]
        if isNews { puts.append(.put(key: key, value: text)) }
        let answer = try await client.transact(Transaction([.isUnchanged(all, since: found.revision)], then: puts))
        guard answer.succeeded else { return nil }
        return isNews ? AgreedNames(own, revision: answer.revision, replaced: agreed.names) : agreed
    }

    // MARK: Records under other names

    /// The records of one transaction. Each has two writes with nested conditions, and an external etcd takes 128
    /// operations by default.
    private static let movedAtOnce: Int64 = 60
    /// Bytes of their keys and values: etcd takes requests of 1.5 MiB, and conditions repeat some.
    private static let movedBytesMax = 1 << 20

    /// Moves the records under a repo's aliases to its canonical name. Nobody writes under an alias any more, so a
    /// voter that does this before it answers has all records of a repo in one place.
    package func gather() async throws {
        let all = LedgerKeys.repoNames(epoch.prefix)
        var keys = KeyRange.all(startingWith: all)
        while true {
            let found = try await read(Get(keys, limit: Self.reposMax))
            for pair in found.pairs {
                let name = String(decoding: pair.value, as: UTF8.self)
                if names.name(of: name) != name { try await moveRecords(of: name) }
            }
            guard found.hasMore, let last = found.pairs.last else { return }
            keys = .all(startingWith: all, after: last.key)
        }
    }

    /// Several voters may do this at once, and any may crash, so the alias's own key is deleted last.
    private func moveRecords(of name: String) async throws {
        try await note(repo: name)
        let old = repo(RepoID(name: name)).keys
        let new = repo(named: name).keys
        var left: ArraySlice<KeyValue> = []
        while true {
            if left.isEmpty {
                left = try await read(Get(.all(startingWith: old.all), limit: 2 * Self.movedAtOnce)).pairs[...]
            }
            let pairs = Self.fitting(left)
            guard let first = pairs.first, let last = pairs.last else { break }
            left = left.dropFirst(pairs.count)
            let puts = pairs.map { Self.write($0, to: new.all + $0.key.dropFirst(old.all.count)) }
            _ = try await perform(puts + [.delete(KeyRange(key: first.key, end: last.key + [0]))])
        }
        _ = try await perform([.delete(.one(LedgerKeys.name(of: old.repo, epoch.prefix)))])
    }

    /// A stage may have a record under each name: that of the name that counts stays, with the state that has gone further.
    private static func write(_ pair: KeyValue, to key: [UInt8]) -> Transaction.Operation {
        let put = Transaction.Operation.put(key: key, value: pair.value)
        var write = Transaction([.isAbsent(key)], then: [put])
        if let state = StateText(pair.value) {
            // What another voter moved already may have been marked since: it is read no more.
            let isThere = Transaction.Compare.value(of: pair.key, is: pair.value)
            write.failure = [.transaction(Transaction([isThere] + state.isFurther(than: key), then: [put]))]
        }
        return .transaction(write)
    }

    /// The first of `pairs` that one request takes: each record with its state, and one record at least.
    private static func fitting(_ pairs: ArraySlice<KeyValue>) -> ArraySlice<KeyValue> {
        var bytesLeft = movedBytesMax
        for record in stride(from: pairs.startIndex, to: pairs.endIndex, by: 2) {
            bytesLeft -= pairs[record...].prefix(2).reduce(0) { $0 + $1.key.count + $1.value.count }
            if bytesLeft < 0, record > pairs.startIndex { return pairs[..<record] }
        }
        return pairs
    }
}

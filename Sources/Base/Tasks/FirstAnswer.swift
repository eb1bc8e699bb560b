// The first of several nodes that answers: one that says nothing holds up nobody.

/// How long one is asked alone before the next one is asked, too, where nobody says otherwise.
private let aloneTime = Duration.milliseconds(300)

/// Asks `items` in their order, each a little after the one before, or as soon as that one failed. The first answer counts;
/// `failures`, in the order of `items`, is what they said when there is none.
package func firstAnswer<Item: Sendable, Value: Sendable>(
    of items: [Item], alone: Duration? = nil, _ ask: @escaping @Sendable (Item) async throws -> Value
) async throws -> (value: Value?, failures: [any Error]) {
    try await withThrowingTaskGroup(of: AnswerNews<Value>.self) { group in
        var next = 0
        var failures = [Int: any Error]()
        func askNext() {
            guard next < items.count else { return }
            let number = next
            let item = items[next]
            next += 1
            group.addTask {
                do { return .answer(try await ask(item)) } catch { return .failure(number, error) }
            }
            group.addTask {
                try? await Task.sleep(for: alone ?? aloneTime)
                return .isTime(number)
            }
        }
        askNext()
        while failures.count < items.count, let news = try await group.next() {
            try Task.checkCancellation()
            switch news {
            case .answer(let value):
                group.cancelAll()
                return (value, [])
            case .failure(let number, let error):
                failures[number] = error
                if number == next - 1 { askNext() }
            case .isTime(let number): if number == next - 1 { askNext() }
            }
        }
        group.cancelAll()
        return (nil, failures.sorted { $0.key < $1.key }.map(\.value))
    }
}

private enum AnswerNews<Value: Sendable>: Sendable {
    case answer(Value)
    case failure(Int, any Error)
    /// To ask the next one after this.
    case isTime(Int)
}

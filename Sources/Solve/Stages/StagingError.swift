// Errors with the file and line of the instruction or directive that caused them.

/// A failure to turn a Dockerfile or a Stapel image into stages.
package struct StagingError: Error, Sendable, CustomStringConvertible {
    package let place: String
    package let reason: String

    package init(place: String, reason: String) {
        self.place = place
        self.reason = reason
    }

    package var description: String { place.isEmpty ? reason : "\(place): \(reason)" }
}

/// Gives what goes wrong in `body` its place in the Dockerfile or in werf.yaml, unless it has one.
package func placed<Value>(_ place: String, _ body: () throws -> Value) throws -> Value {
    do {
        return try body()
    } catch  where !(error is StagingError || error is CancellationError) {
        throw StagingError(place: place, reason: "\(error)")
    }
}

package func placed<Value>(_ place: String, _ body: () async throws -> Value) async throws -> Value {
    do {
        return try await body()
    } catch  where !(error is StagingError || error is CancellationError) {
        throw StagingError(place: place, reason: "\(error)")
    }
}

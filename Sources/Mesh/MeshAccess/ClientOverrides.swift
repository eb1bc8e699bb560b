// The variables that replace keys of a client's config, for jobs that have an identity and no file.
import CommandSupport
package import Settings

package enum ClientOverrides {
    /// Empty without the variable.
    package static func join(_ environment: [String: String]) throws -> [Endpoint] {
        try (environment["WEFT_MESH_JOIN"] ?? "").split { $0 == "," || $0.isWhitespace }.map { text in
            guard let endpoint = Endpoint(String(text)) else {
                throw UsageError("$WEFT_MESH_JOIN has `\(text)`: write HOST:PORT, as in weft.example.com:5090")
            }
            return endpoint
        }
    }

    static func apply(_ environment: [String: String], to settings: inout ClientSettings) throws {
        let addresses = try join(environment)
        if !addresses.isEmpty { settings.join = addresses }
        if let text = environment["WEFT_MESH_WAIT"], !text.isEmpty {
            guard let wait = TimeSpan(text)?.duration, ClientSettings.waitRange.contains(wait) else {
                throw UsageError(
                    "$WEFT_MESH_WAIT is `\(text)`: write 0s to \(TimeSpan(ClientSettings.waitRange.upperBound)), as in 5m"
                )
            }
            settings.workerWait = wait
        }
    }
}

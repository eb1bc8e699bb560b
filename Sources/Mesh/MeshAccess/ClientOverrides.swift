// The variables that replace keys of a client's config, for jobs that have an identity and no file.
import CommandSupport
import Settings

enum ClientOverrides {
    static func apply(_ environment: [String: String], to settings: inout ClientSettings) throws {
        let addresses = (environment["WEFT_MESH_JOIN"] ?? "").split { $0 == "," || $0.isWhitespace }
        if !addresses.isEmpty {
            settings.join = try addresses.map { text in
                guard let endpoint = Endpoint(String(text)) else {
                    throw UsageError("$WEFT_MESH_JOIN has `\(text)`: write HOST:PORT, as in weft.example.com:5090")
                }
                return endpoint
            }
        }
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

// Values that `docker run` spells as a Dockerfile's `RUN --mount` does.

package enum DockerValues {
    /// A size such as `64m`.
    package static func bytes(_ text: String) -> Int64? { ByteSize.bytes(text) }

    /// The fields of one CSV record, as written; nil for anything else.
    package static func record(_ text: String) -> [String]? { (try? MountOption.list(text))?.map(\.text) }

    /// The fields of a `--mount`, with lower-case keys; nil unless `text` is one CSV record.
    package static func fields(_ text: String) -> [(key: String, value: String?)]? {
        (try? MountOption.list(text))?.map { ($0.key, $0.value) }
    }
}

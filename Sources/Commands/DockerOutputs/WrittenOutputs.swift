// What the outputs of one `weft docker build` came to, for the console.

package struct WrittenOutputs: Sendable {
    /// What `-q` prints and `--iidfile` holds: the digest of the config, or of the index for several platforms.
    package let imageID: String?
    /// A line for each output.
    package let summary: [String]
}

// Where in its file a setting stands.

/// All places are equal, so that two spellings of a config are.
package struct SettingsPlace: Equatable, Sendable {
    /// From 1.
    package let line: Int
    let column: Int

    package static func == (_: Self, _: Self) -> Bool { true }
}

// Where the value of a build secret comes from.

/// A build secret. Its value is never read here, except for `value`, which the configuration itself holds.
package struct Secret: Sendable, Hashable {
    package enum Source: Sendable, Hashable {
        /// The name of an environment variable.
        case environment(String)
        /// A file's path; absolute when the caller told its home and project folders.
        case file(String)
        case value(String)
    }

    /// Unique in its image.
    package let id: String
    package let source: Source

    package init(id: String, source: Source) {
        self.id = id
        self.source = source
    }
}

extension Secret: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    /// A value written in werf.yaml must not reach a log.
    package var description: String {
        switch source {
        case .environment(let name): "secret \(id) from the environment variable \(name)"
        case .file(let path): "secret \(id) from the file \(path)"
        case .value: "secret \(id) with a value"
        }
    }

    package var debugDescription: String { description }

    package var customMirror: Mirror { Mirror(self, children: [], displayStyle: .struct) }
}

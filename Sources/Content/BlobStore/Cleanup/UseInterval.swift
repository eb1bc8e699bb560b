// Defines how precisely the store records the last use of an item.

/// A file's time records its last use. To save writes, it is updated at most once in such an interval.
enum UseInterval {
    /// Seconds.
    static let usual: Int64 = 60
    /// Seconds: tags are read by every build, and there are many.
    static let tag: Int64 = 60 * 60
}

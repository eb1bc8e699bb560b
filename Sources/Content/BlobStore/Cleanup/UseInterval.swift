// Defines how precisely the store records the last use of an image.

/// The last use of an image decides when it may be deleted, so it must outlive the index. It is the time of the image's tag
/// or manifest, which is updated at most once in such an interval.
enum UseInterval {
    /// Seconds.
    static let manifest: Int64 = 60
    /// Seconds: tags are read by every build, and there are many.
    static let tag: Int64 = 60 * 60
}

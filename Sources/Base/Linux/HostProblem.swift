// Something that this host lacks, and what to do about it.

package struct HostProblem: Error, Hashable, CustomStringConvertible {
    package let cause: String
    /// An imperative, in lower case.
    package let cure: String

    package init(cause: String, cure: String) {
        self.cause = cause
        self.cure = cure
    }

    package var description: String { "\(cause): \(cure)" }
}

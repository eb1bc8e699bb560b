// What the program says of itself.

package enum Program {
    /// Without the commit: peers, reports and registries see this.
    package static let version = "0.5.0"
}

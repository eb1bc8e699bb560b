// Paths in TMPDIR, which the test runner removes even after a killed run.
import Glibc

package enum TemporaryPath {
    package static let root: String = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? "/tmp"

    /// Nothing exists there yet.
    package static func unique() -> String { "\(root)/weft-test-\(UInt64.random(in: .min ... .max))" }
}

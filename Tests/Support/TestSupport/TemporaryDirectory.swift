// An empty directory that is removed with its object.
import Foundation

package final class TemporaryDirectory: Sendable {
    package let path = TemporaryPath.unique()

    package init() throws { try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false) }

    deinit { try? FileManager.default.removeItem(atPath: path) }
}

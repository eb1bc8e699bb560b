// Numbers and lines of tables of growing meshes.
import Foundation

extension [Double] {
    package var median: Double { isEmpty ? .nan : sorted()[count / 2] }
}

package func text(_ value: Double, digits: Int = 1) -> String {
    value.isNaN ? "none" : String(format: "%.\(digits)f", value)
}

/// A line at once, so that a long run shows how far it is.
package func say(_ line: String) { FileHandle.standardOutput.write(Data((line + "\n").utf8)) }

/// Of this process.
package var residentMegabytes: Int {
    let text = (try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8)) ?? ""
    let pages = text.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
    return pages * Int(getpagesize()) / 1_000_000
}

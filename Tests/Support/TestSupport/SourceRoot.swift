// The directory of Package.swift, for tests that read the repository's own files.

package enum SourceRoot {
    package static let path = #filePath.split(separator: "/").dropLast(4).map { "/" + $0 }.joined()
}

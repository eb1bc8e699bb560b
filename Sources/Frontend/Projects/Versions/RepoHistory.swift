// Decides the version of an undecided project by the programs that have published its stages (WerfVersions.md).

package enum RepoHistory: Equatable, Sendable {
    /// The newest stage of a real werf is of this release, which is werf 2 or older.
    case werf2(release: String)
    /// No werf has published, and this release of weft followed werf 2 without being asked to.
    case earlyWeft(release: String)
    /// werf 3 has published, or nothing whose meaning would change.
    case open

    private static let weftPrefix = "weft-"
    private static let earlyWeftPrefixes = (0...4).map { "\(weftPrefix)0.\($0)." }

    /// - Parameter publishers: values of the label `werf-version`, newest first. A development build of werf has no number.
    package init(publishers: [String]) {
        for release in publishers {
            if WerfVersion(number: release) == .three {
                self = .open
                return
            }
            if WerfVersion(number: release) == .two || release.hasPrefix("v1.") {
                self = .werf2(release: release)
                return
            }
        }
        let early = publishers.first { Self.earlyWeftPrefixes.contains(where: $0.hasPrefix) }
        self = early.map { .earlyWeft(release: String($0.dropFirst(Self.weftPrefix.count))) } ?? .open
    }
}

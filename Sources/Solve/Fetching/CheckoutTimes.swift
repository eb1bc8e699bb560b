// When files and folders of a context were last changed: as the work tree has them, which git changes with their contents.
package import FileTrees
import Glibc
package import SystemPackage

/// `make`, cargo and the like take a file for unchanged that is older than what was once made of it: times must be those of
/// a checkout, as they are for `docker build`, and not those of a commit.
package struct CheckoutTimes {
    private static let dot = PathBytes(".".utf8)

    private let workTree: FilePath
    /// Unix seconds: of what is not in the work tree.
    private let now = Self.now

    package static var now: Int64 { Int64(time(nil)) }

    /// What claims to be of the future is of now. A time that was rounded up may be a second ahead, and stays the same in the
    /// next build.
    package static func past(_ time: Int64, now: Int64) -> Int64 { time > now + 1 ? now : time }

    package init(workTree: FilePath) { self.workTree = workTree }

    /// Unix seconds for each path from the top of the work tree, which itself is the empty path. That a file was renamed or
    /// removed shows in its folder's time alone.
    package func times(of paths: [PathBytes]) -> [Int64] {
        guard let folder = try? DiskDirectory(workTree) else { return paths.map { _ in now } }
        var times = [Int64](repeating: now, count: paths.count)
        let starts = paths.map { $0.lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? 0 }
        // A name in an open directory takes one system call, and a path three.
        for (parent, places) in Dictionary(grouping: paths.indices, by: { paths[$0][..<starts[$0]] }) {
            guard let directory = try? folder.folder(parent.isEmpty ? Self.dot : PathBytes(parent.dropLast())) else {
                continue
            }
            for place in places {
                let name = PathBytes(paths[place][starts[place]...])
                guard let status = try? directory.status(name.isEmpty ? Self.dot : name), status.modified > 0 else {
                    continue
                }
                times[place] = Self.past(status.modified, now: now)
            }
        }
        return times
    }
}

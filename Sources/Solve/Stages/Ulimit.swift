// A resource limit of a RUN, as `--ulimit NAME=SOFT[:HARD]` gives it.

import GoCompat

package struct Ulimit: Hashable, Sendable, CustomStringConvertible {
    /// In the order of Linux's numbers on x86-64 and arm64.
    package static let names = [
        "cpu", "fsize", "data", "stack", "core", "rss", "nproc", "nofile", "memlock", "as", "locks", "sigpending",
        "msgqueue", "nice", "rtprio", "rttime",
    ]

    /// The number that getrlimit(2) takes.
    package let resource: Int
    /// `UInt64.max` is unlimited, and is written -1.
    package let soft: UInt64
    package let hard: UInt64

    package init?(_ text: String) {
        func value(_ text: String) -> UInt64? { Int64(text).flatMap { $0 < -1 ? nil : UInt64(bitPattern: $0) } }
        let (name, values) = goCut(text, at: "=")
        let (first, second) = goCut(values ?? "", at: ":")
        guard let resource = Self.names.firstIndex(of: name), let soft = value(first),
            let hard = value(second ?? first),
            soft <= hard
        else { return nil }
        self.resource = resource
        self.soft = soft
        self.hard = hard
    }

    package var name: String { Self.names[resource] }

    package var description: String { "\(name)=\(Int64(bitPattern: soft)):\(Int64(bitPattern: hard))" }
}

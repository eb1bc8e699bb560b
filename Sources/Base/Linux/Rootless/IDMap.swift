// The user or group IDs of a user namespace. In a rootless build the user's own is 0, and the subordinate ranges follow.

package struct IDMap: Equatable, Sendable {
    package struct Extent: Equatable, Sendable {
        package let inside: UInt32
        package let outside: UInt32
        package let count: UInt32

        var outsideRange: Range<UInt64> { UInt64(outside)..<UInt64(outside) + UInt64(count) }
    }

    /// Further ranges are ignored: the kernel takes a map of less than 4,096 bytes.
    static let rangesMax = 32

    /// Without gaps from 0 on.
    package private(set) var extents: [Extent]

    /// IDs below it are mapped.
    package var count: UInt32 { extents.reduce(0) { $0 + $1.count } }

    /// `INSIDE OUTSIDE COUNT` for each extent, as newuidmap(1) takes them.
    package var words: [String] { extents.flatMap { ["\($0.inside)", "\($0.outside)", "\($0.count)"] } }

    /// Reads subuid(5) or subgid(5), which both name users. A range that overlaps an earlier one is skipped, as the kernel
    /// would reject the map. So is an invalid line, as in newuidmap, unless the user has no other.
    ///
    /// - Parameters:
    ///   - own: the ID that becomes 0.
    ///   - path: of `text`, for errors.
    init(own: UInt32, user: UserAccount, text: String, path: String) throws(HostProblem) {
        extents = [Extent(inside: 0, outside: own, count: 1)]
        var invalid: Int?
        for (index, line) in text.utf8.split(separator: 10, omittingEmptySubsequences: false).enumerated() {
            let fields = line.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false).map(Substring.init)
            guard fields[0] == user.name || fields[0] == "\(user.id)", extents.count <= Self.rangesMax else { continue }
            if !add(fields.dropFirst()) { invalid = invalid ?? index + 1 }
        }
        guard extents.count == 1 else { return }
        guard let invalid else {
            throw HostProblem(
                cause: "the user \(user.name) has no subordinate IDs in \(path)",
                cure: "add a range that no other user has: sudo usermod --add-subuids 100000-165535 "
                    + "--add-subgids 100000-165535 \(user.name)")
        }
        throw HostProblem(
            cause: "\(path):\(invalid): invalid range of subordinate IDs",
            cure: "write \(user.name):FIRST:COUNT with decimal numbers, in a range that does not contain \(own)")
    }

    /// The same without the user's own ID, so that the subordinate IDs begin at 0.
    var subordinate: IDMap {
        var map = self
        map.extents = extents.dropFirst().map { Extent(inside: $0.inside - 1, outside: $0.outside, count: $0.count) }
        return map
    }

    /// Reads `/proc/self/uid_map` or `gid_map`, up to the first ID that it leaves out.
    init(ofKernel text: String) {
        let lines = text.split(separator: "\n").map { $0.split(separator: " ").compactMap { UInt32($0) } }
        extents = []
        for numbers in lines.filter({ $0.count == 3 }).sorted(by: { $0[0] < $1[0] }) where numbers[0] == count {
            extents.append(Extent(inside: numbers[0], outside: numbers[1], count: numbers[2]))
        }
    }

    private mutating func add(_ numbers: ArraySlice<Substring>) -> Bool {
        guard numbers.count == 2, let first = numbers.first.flatMap({ UInt32($0) }),
            let length = numbers.last.flatMap({ UInt32($0) }), length > 0, length <= UInt32.max - first
        else { return false }
        let extent = Extent(inside: count, outside: first, count: length)
        guard !extents.contains(where: { $0.outsideRange.overlaps(extent.outsideRange) }) else { return false }
        extents.append(extent)
        return true
    }
}

// Compares the files of two layers; times are set aside.
import Linux
package import SystemPackage

// Safety: pointers live for one read.

/// What a file is in one layer and not in the other.
package struct FileDifference: Hashable, Sendable {
    package enum Aspect: Hashable, Sendable {
        case onlyFirst, onlySecond
        /// File, folder, link, removal…
        case kind
        case permissions(UInt32, UInt32)
        /// `USER:GROUP`
        case owner(String, String)
        case attributes
        case link(to: String, String)
        case device
        case size(Int64, Int64)
        /// The first byte that is another.
        case contents(at: Int64)
        /// Other contents, of files that were compared by their digests.
        case digest
        /// What lies below is hidden by one of them.
        case hidesLower
    }

    /// From the top of the layer, readable; folders end in a slash.
    package let path: String
    package let aspect: Aspect

    package init(_ path: String, _ aspect: Aspect) {
        self.path = path
        self.aspect = aspect
    }
}

/// All differences are counted, and the first ones kept.
package struct LayerDifferences: Hashable, Sendable {
    package private(set) var first: [FileDifference] = []
    package private(set) var count = 0

    package static let keptMax = 20

    package init() {}

    package mutating func add(_ difference: FileDifference) {
        count += 1
        if first.count < Self.keptMax { first.append(difference) }
    }
}

package final class LayerComparison {
    private let checkpoint: Checkpoint
    private var differences = LayerDifferences()
    /// Path of the current directory, with its slash; empty at the top.
    private var prefix: [UInt8] = []
    private var buffers = (
        one: [UInt8](repeating: 0, count: bufferBytes), other: [UInt8](repeating: 0, count: bufferBytes)
    )

    private static let bufferBytes = 256 << 10

    private init(_ checkpoint: @escaping Checkpoint) { self.checkpoint = checkpoint }

    /// Both in the form of an overlay's upper directory.
    package static func differences(
        of first: FilePath, _ second: FilePath, checkpoint: @escaping Checkpoint = {}
    ) throws -> LayerDifferences {
        let comparison = LayerComparison(checkpoint)
        try comparison.run(Directory(first), Directory(second))
        return comparison.differences
    }

    private func run(_ first: Directory, _ second: Directory) throws {
        let left = TreeCursor(at: first)
        let right = TreeCursor(at: second)
        var levels = [(names: try compare(first, second), prefixCount: 0)]
        while var level = levels.popLast() {
            guard let name = level.names.popLast() else {
                if !levels.isEmpty {
                    try left.ascend()
                    try right.ascend()
                }
                continue
            }
            prefix.removeSubrange(level.prefixCount...)
            levels.append(level)
            try left.descend(name)
            try right.descend(name)
            prefix += name + [Directory.slash]
            levels.append((try compare(left.current, right.current), prefix.count))
        }
    }

    private func note(_ name: [UInt8], _ aspect: FileDifference.Aspect) {
        differences.add(FileDifference(PathText.printable(prefix + name), aspect))
    }

    /// Compares two directories and what is in them; the subdirectories that both have, last first.
    private func compare(_ left: Directory, _ right: Directory) throws -> [[UInt8]] {
        try checkpoint()
        let one = try left.file()
        let other = try right.file()
        // The top is the image's root: what made it says nothing.
        if !prefix.isEmpty {
            compare([], try left.status(), try right.status())
            try compareAttributes([], one, other)
        }
        if try one.isOpaque != other.isOpaque { note([], .hidesLower) }
        var folders: [[UInt8]] = []
        for name in Set(try left.names()).union(try right.names()).sorted(by: { $0.precedes($1) }) {
            guard let one = try left.status(of: name) else {
                note(name, .onlySecond)
                continue
            }
            guard let other = try right.status(of: name) else {
                note(name, .onlyFirst)
                continue
            }
            if one.kind != other.kind || one.isWhiteout != other.isWhiteout {
                note(name, .kind)
            } else if one.kind == .directory {
                folders.append(name)
            } else {
                try compare(name, one, other, left, right)
            }
        }
        return folders.reversed()
    }

    private func compare(
        _ name: [UInt8], _ one: FileStatus, _ other: FileStatus, _ left: Directory, _ right: Directory
    ) throws {
        compare(name, one, other)
        switch one.kind {
        case .regular: try compareFiles(name, try left.openFile(name), try right.openFile(name))
        case .symbolicLink:
            let bytesMax = LayerLimits().pathBytes
            let target = try left.target(ofLink: name, atMost: bytesMax)
            let otherTarget = try right.target(ofLink: name, atMost: bytesMax)
            if target != otherTarget {
                note(name, .link(to: PathText.printable(target), PathText.printable(otherTarget)))
            }
        case .character, .block: if one.device != other.device { note(name, .device) }
        case .fifo, .socket, .directory: break
        }
    }

    private func compare(_ name: [UInt8], _ one: FileStatus, _ other: FileStatus) {
        if one.permissions != other.permissions { note(name, .permissions(one.permissions, other.permissions)) }
        if (one.owner, one.group) != (other.owner, other.group) {
            note(name, .owner("\(one.owner):\(one.group)", "\(other.owner):\(other.group)"))
        }
    }

    private func compareAttributes(_ name: [UInt8], _ one: OpenFile, _ other: OpenFile) throws {
        if try one.carriedAttributes() != other.carriedAttributes() { note(name, .attributes) }
    }

    private func compareFiles(_ name: [UInt8], _ one: OpenFile, _ other: OpenFile) throws {
        try compareAttributes(name, one, other)
        let size = try one.status().size
        let otherSize = try other.status().size
        guard size == otherSize else { return note(name, .size(size, otherSize)) }
        var offset: Int64 = 0
        while true {
            try checkpoint()
            let count = try Self.fill(&buffers.one, from: one)
            guard try Self.fill(&buffers.other, from: other) == count else { return note(name, .contents(at: offset)) }
            guard count > 0 else { return }
            if buffers.one[..<count] != buffers.other[..<count] {
                let equal = (0..<count).first { buffers.one[$0] != buffers.other[$0] } ?? 0
                return note(name, .contents(at: offset + Int64(equal)))
            }
            offset += Int64(count)
        }
    }

    /// Fewer bytes than fit only at the end of the file.
    private static func fill(_ buffer: inout [UInt8], from file: OpenFile) throws -> Int {
        try unsafe buffer.withUnsafeMutableBytes { buffer in
            var done = 0
            while done < buffer.count {
                let count = try unsafe file.read(into: UnsafeMutableRawBufferPointer(rebasing: buffer[done...]))
                if count == 0 { break }
                done += count
            }
            return done
        }
    }
}

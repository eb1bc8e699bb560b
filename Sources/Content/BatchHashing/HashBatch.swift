// Short messages, collected in one buffer and hashed together.
import CSHA256
import Digests

// Safety: the buffer is allocated once and freed once; every message lies within it.

/// Write a message into `room`, `add` it, and take the `digests` at the end and whenever the batch `isFull`.
@safe package struct HashBatch: ~Copyable {
    package static let messageBytesMax = 256 << 10
    /// Four for each of sixteen lanes: enough to even out their lengths, and short ones stay in the processor's cache.
    private static let messagesMax = 64
    private static let cacheLineBytes = 64

    /// Pages that no message reaches are never touched.
    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 5 * messageBytesMax, alignment: 4_096)
    private let lanes: HashLanes?
    private var starts: [Int] = []
    private var byteCounts: [Int] = []
    private var used = 0

    /// Without `lanes`, the best ones are chosen when there are two messages to hash.
    package init(lanes: HashLanes? = nil) { self.lanes = lanes }

    deinit { unsafe buffer.deallocate() }

    package var isFull: Bool { unsafe starts.count == Self.messagesMax || used + Self.messageBytesMax > buffer.count }

    /// `messageBytesMax` bytes for the next message. They may serve any other purpose until it is added.
    package var room: UnsafeMutableRawBufferPointer {
        precondition(!isFull, "a full batch is hashed before it takes more")
        return unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[used..<used + Self.messageBytesMax])
    }

    /// The first `byteCount` bytes of `room` are a message.
    package mutating func add(byteCount: Int) {
        precondition(!isFull && (0...Self.messageBytesMax).contains(byteCount), "a message lies in the room")
        starts.append(used)
        byteCounts.append(byteCount)
        // Always a gap: messages of whole pages would otherwise compete for one set of the cache.
        used += (byteCount / Self.cacheLineBytes + 1) * Self.cacheLineBytes
    }

    /// SHA-256 of each message, in the order of adding. The batch is empty afterwards.
    package mutating func digests() -> [DigestWords] {
        defer {
            starts.removeAll(keepingCapacity: true)
            byteCounts.removeAll(keepingCapacity: true)
            used = 0
        }
        let lanes = lanes ?? (starts.count > 1 ? .best : HashLanes(features: 0))
        let (alone, together) = lanes.plan(byteCounts)
        var digests = [DigestWords](repeating: .zero, count: starts.count)
        if !alone.isEmpty {
            var hasher = Hasher(.sha256)
            for index in alone {
                unsafe hasher.update(
                    UnsafeRawBufferPointer(rebasing: buffer[starts[index]...].prefix(byteCounts[index])))
                digests[index] = hasher.finishAndRestart()
            }
        }
        let bytes = unsafe buffer.baseAddress?.assumingMemoryBound(to: UInt8.self)
        unsafe digests.withUnsafeMutableBufferPointer { [starts, byteCounts] digests in
            let messages = unsafe together.map { index in
                unsafe sha256_message(
                    bytes: bytes?.advanced(by: starts[index]), count: byteCounts[index], stream: nil,
                    digest: digests.place(of: index))
            }
            unsafe sha256_hash_messages(lanes.features, messages, messages.count)
        }
        return digests
    }
}

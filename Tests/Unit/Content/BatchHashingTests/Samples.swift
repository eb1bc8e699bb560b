// Messages cut from one array of noise, and what libcrypto says of them.
import Digests
import TestSupport

@testable import BatchHashing

// Safety: raw buffers are views of arrays, within one call.

enum Samples {
    static let noise: [UInt8] = {
        var numbers = SeededNumbers(seed: 1)
        return unsafe (0..<(1 << 17)).map { _ in numbers.next() }.withUnsafeBytes { unsafe Array($0) }
    }()

    /// Every length up to 4,096 in order; the same shuffled, so that lanes end at other times; and random longer ones.
    static func ranges(seed: UInt64) -> [Range<Int>] {
        var numbers = SeededNumbers(seed: seed)
        let longer = (0..<40).map { _ in Int.random(in: 4_097...HashBatch.messageBytesMax, using: &numbers) }
        let lengths = seed == 0 ? Array(0...4_096) : (Array(0...4_096) + longer).shuffled(using: &numbers)
        return lengths.map { range(of: $0, using: &numbers) }
    }

    static func range(of length: Int, using numbers: inout SeededNumbers) -> Range<Int> {
        let start = Int.random(in: 0...noise.count - length, using: &numbers)
        return start..<start + length
    }

    static func copy(_ range: Range<Int>, to buffer: UnsafeMutableRawBufferPointer) {
        unsafe noise.withUnsafeBytes { unsafe buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: $0[range])) }
    }

    static func reference(_ ranges: [Range<Int>]) -> [DigestWords] {
        var hasher = Hasher(.sha256)
        return ranges.map { range in
            unsafe noise.withUnsafeBytes { unsafe hasher.update(UnsafeRawBufferPointer(rebasing: $0[range])) }
            return hasher.finishAndRestart()
        }
    }

    /// The lengths of the first messages with a wrong or missing digest: a failure does not print thousands of digests.
    static func wrongLengths(_ digests: [DigestWords?], of ranges: [Range<Int>]) -> [Int] {
        let expected = reference(ranges)
        let wrong = ranges.indices.filter { digests.count != ranges.count || digests[$0] != expected[$0] }
        return wrong.prefix(10).map { ranges[$0].count }
    }
}

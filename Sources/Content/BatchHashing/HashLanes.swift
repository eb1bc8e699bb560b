// Which instruction sets hash many messages at once on this host, and which messages are better left to libcrypto.
import COpenSSL
import CSHA256
import Digests

// Safety: C is given pointers into buffers that outlive the call, with their sizes.

/// A SHA-256 digest: eight bytes to a word, the first in its highest place.
package typealias DigestWords = SIMD4<UInt64>

package struct HashLanes: Sendable, Equatable {
    /// Bits of `sha256_feature`. Without any, libcrypto hashes everything.
    let features: UInt32

    /// All that the processor has. Its results are compared with libcrypto's once, and it is not used if they differ.
    package static let best: HashLanes = {
        let settings = unsafe OPENSSL_info(OPENSSL_INFO_CPU_SETTINGS).map { unsafe String(cString: $0) }
        let lanes = HashLanes(supported: sha256_supported_features(), libcryptoSettings: settings ?? "")
        return lanes.agreesWithLibcrypto() ? lanes : HashLanes(features: 0)
    }()

    /// Messages that are hashed at once.
    var count: Int { sha256_lane_count(features) }

    private var hasInstructions: Bool { features & sha256_instructions.rawValue != 0 }

    /// Indices of `byteCounts`. `together` is in the order for the lanes, longest first. A message is hashed `alone` if the
    /// others are too short to keep enough lanes busy beside it.
    func plan(_ byteCounts: [Int]) -> (alone: ArraySlice<Int>, together: ArraySlice<Int>) {
        let order = byteCounts.indices.sorted { byteCounts[$0] > byteCounts[$1] }
        // A lane of a vector has a third of libcrypto's speed; one with SHA instructions has nearly all of it.
        let busyLanesMin = hasInstructions ? 1.125 : 3
        var aloneCount = 0
        var total = byteCounts.reduce(0) { $0 + Double($1) }
        for index in order {
            guard features == 0 || Double(byteCounts[index]) * busyLanesMin > total else { break }
            total -= Double(byteCounts[index])
            aloneCount += 1
        }
        return (order[..<aloneCount], order[aloneCount...])
    }

    /// Messages of different lengths, so that the lanes empty one by one and every narrower function runs too.
    func agreesWithLibcrypto() -> Bool {
        let byteCounts = (0...count).map { 50 + 61 * $0 }
        let bytes = (0..<byteCounts[count] + count).map { UInt8(truncatingIfNeeded: $0 * $0 / 7) }
        var digests = [DigestWords](repeating: .zero, count: byteCounts.count)
        var hasher = Hasher(.sha256)
        return unsafe bytes.withUnsafeBufferPointer { bytes in
            unsafe digests.withUnsafeMutableBufferPointer { digests in
                let messages = unsafe byteCounts.indices.map { index in
                    unsafe sha256_message(
                        bytes: bytes.baseAddress?.advanced(by: index), count: byteCounts[index], stream: nil,
                        digest: digests.place(of: index))
                }
                unsafe sha256_hash_messages(features, messages, messages.count)
            }
            return byteCounts.indices.allSatisfy { index in
                unsafe hasher.update(
                    UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(bytes)[index...].prefix(byteCounts[index])))
                return hasher.finishAndRestart() == digests[index]
            }
        }
    }
}

extension HashLanes {
    /// SHA instructions are used only if libcrypto uses them, so OPENSSL_ia32cap turns them off for both. `libcryptoSettings`
    /// begins like `OPENSSL_ia32cap=0x…:0x…`; the low half of the second word is EBX of CPUID leaf 7.
    init(supported: UInt32, libcryptoSettings: String) {
        let words = libcryptoSettings.prefix { $0 != " " }.split(separator: ":")
        let leaf7 =
            words.count > 1 && words[0].hasPrefix("OPENSSL_ia32cap=") ? UInt64(words[1].dropFirst(2), radix: 16) : nil
        let isMasked = leaf7.map { $0 & (1 << 29) == 0 } ?? false
        self.init(features: isMasked ? supported & ~sha256_instructions.rawValue : supported)
    }
}

extension UnsafeMutableBufferPointer<DigestWords> {
    /// Where C writes the digest at `index`.
    func place(of index: Int) -> UnsafeMutablePointer<UInt64>? {
        unsafe UnsafeMutableRawPointer(baseAddress?.advanced(by: index))?.assumingMemoryBound(to: UInt64.self)
    }
}

extension Digests.Hasher {
    mutating func finishAndRestart() -> DigestWords {
        var words = DigestWords()
        unsafe withUnsafeMutableBytes(of: &words) { unsafe finish(into: $0) }
        restart()
        return [words[0].bigEndian, words[1].bigEndian, words[2].bigEndian, words[3].bigEndian]
    }
}

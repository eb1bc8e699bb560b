// Every combination of instruction sets that this processor runs, against libcrypto.
import CSHA256
import Foundation
import TestSupport
import Testing

@testable import BatchHashing

// Safety: messages are copied into buffers of their size.

@Suite struct `SHA-256 in lanes` {
    static let combinations = (0..<UInt32(8)).filter { $0 & ~sha256_supported_features() == 0 }

    @Test func `has the features that the kernel reports`() throws {
        let lines = try String(contentsOfFile: "/proc/cpuinfo", encoding: .utf8).split(separator: "\n")
        let flags = try #require(lines.first { $0.hasPrefix("flags") || $0.hasPrefix("Features") }).split(
            separator: " ")
        let features = [
            "sha_ni": sha256_instructions, "sha2": sha256_instructions, "avx2": sha256_avx2, "avx512bw": sha256_avx512,
        ]
        let expected = flags.reduce(0) { $0 | (features[String($1)]?.rawValue ?? 0) }
        #expect(sha256_supported_features() == expected)
        let maskable = ProcessInfo.processInfo.environment["OPENSSL_ia32cap"] == nil ? 0 : sha256_instructions.rawValue
        #expect(HashLanes.best.features | maskable == expected | maskable)
    }

    @Test(arguments: [
        ("OPENSSL_ia32cap=0xfffa3203078bfffd:0x40069c219c07ab", 7),
        ("OPENSSL_ia32cap=0xfffa3203078bfffd:0x40069c019c07ab env::~0x20000000", 6),
        ("OPENSSL_ia32cap=0xfffa3203078bfffd:0x0040069c019c07ab:0x0000000000000010:0x0:0x0", 6),
        ("OPENSSL_armcap=0x3d env:0x3d", 7), ("OPENSSL_ia32cap=0x1:x", 7), ("", 7),
    ])
    func `leaves out SHA instructions when libcrypto does`(settings: String, features: UInt32) {
        #expect(HashLanes(supported: 7, libcryptoSettings: settings).features == features)
    }

    @Test(arguments: combinations)
    func `gives the digests of FIPS 180-4`(features: UInt32) {
        #expect(HashLanes(features: features).agreesWithLibcrypto())
        var batch = HashBatch(lanes: HashLanes(features: features))
        for _ in 0..<20 {
            unsafe batch.room.copyBytes(from: "abc".utf8)
            batch.add(byteCount: 3)
        }
        let abc: DigestWords = [
            0xba78_16bf_8f01_cfea, 0x4141_40de_5dae_2223, 0xb003_61a3_9617_7a9c, 0xb410_ff61_f200_15ad,
        ]
        #expect(batch.digests() == Array(repeating: abc, count: 20))
    }

    @Test(arguments: combinations, [UInt64(0), 1])
    func `equals libcrypto on every length up to 4096 and on longer ones`(features: UInt32, seed: UInt64) {
        let ranges = Samples.ranges(seed: seed)
        #expect(Samples.wrongLengths(batched(ranges, features), of: ranges) == [])
    }

    @Test(arguments: combinations)
    func `equals libcrypto on batches of every small size`(features: UInt32) {
        var numbers = SeededNumbers(seed: 2)
        for count in 0...35 {
            let ranges = (0..<count).map { _ in
                Samples.range(of: 1 << Int.random(in: 0...14, using: &numbers), using: &numbers)
            }
            #expect(Samples.wrongLengths(batched(ranges, features), of: ranges) == [])
        }
    }

    @Test(arguments: combinations)
    func `equals libcrypto on streams that end around their pieces`(features: UInt32) {
        let lanes = HashLanes(features: features)
        var numbers = SeededNumbers(seed: 3)
        let edges = [1, 2].flatMap { count in [-64, -9, -8, -1, 0, 1, 64].map { count * lanes.pieceBytes + $0 } }
        let random = (0..<10).map { _ in Int.random(in: 0...Samples.noise.count, using: &numbers) }
        for lengths in [[], [0], [Samples.noise.count], [Samples.noise.count, 9, 9, 9], [0, 0, 1] + edges + random] {
            let ranges = lengths.map { Samples.range(of: $0, using: &numbers) }
            var offsets = lengths.map { _ in 0 }
            let digests = unsafe lanes.digests(ofStreams: lengths) { stream, offset, piece in
                #expect(offset == offsets[stream])
                offsets[stream] += piece.count
                unsafe Samples.copy(ranges[stream].dropFirst(offset).prefix(piece.count), to: piece)
                return true
            }
            #expect(offsets == lengths)
            #expect(Samples.wrongLengths(digests, of: ranges) == [])
        }
    }

    @Test(arguments: combinations)
    func `gives no digest for a stream that fails, and the right ones for the others`(features: UInt32) {
        let ranges = (0..<20).map { $0..<300_000 + 1_000 * $0 }
        var failed: [Int] = []
        let digests = unsafe HashLanes(features: features).digests(ofStreams: ranges.map(\.count)) {
            stream, offset, piece in
            unsafe Samples.copy(ranges[stream].dropFirst(offset).prefix(piece.count), to: piece)
            guard stream == 3 || stream == 19 && offset > 0 else { return true }
            failed.append(stream)
            return false
        }
        #expect(failed.sorted() == [3, 19])
        #expect(digests == Samples.reference(ranges).enumerated().map { failed.contains($0.offset) ? nil : $0.element })
    }

    @Test func `leaves a message to libcrypto when it would run nearly alone`() {
        let (vectors, instructions) = (sha256_avx2.rawValue, sha256_instructions.rawValue)
        #expect(HashLanes(features: vectors).plan([10, 1_000, 10, 10]) == ([1], [0, 2, 3]))
        #expect(HashLanes(features: vectors).plan([10, 10]) == ([0, 1], []))
        #expect(HashLanes(features: instructions).plan([5, 10]) == ([], [1, 0]))
        #expect(HashLanes(features: instructions).plan([10]) == ([0], []))
        #expect(HashLanes(features: 0).plan([1, 1, 1, 1]).together == [])
    }

    private func batched(_ ranges: [Range<Int>], _ features: UInt32) -> [DigestWords] {
        var batch = HashBatch(lanes: HashLanes(features: features))
        var digests: [DigestWords] = []
        for range in ranges {
            unsafe Samples.copy(range, to: batch.room)
            batch.add(byteCount: range.count)
            if batch.isFull { digests += batch.digests() }
        }
        return digests + batch.digests()
    }
}

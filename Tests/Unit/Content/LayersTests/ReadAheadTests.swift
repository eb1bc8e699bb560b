// What is read ahead arrives whole and in order, and so does the error that ends it.
import Foundation
import Testing

@testable import Layers

// Safety: buffers are used within one call.

@Suite struct `Reading ahead` {
    private struct Broken: Error {}

    /// Twice round the ring.
    private static let longBytes = ReadAhead.directBytes + 2 * ReadAhead.slotCount * ReadAhead.slotBytes + 5

    @Test(arguments: [0, 7, ReadAhead.directBytes, longBytes], [false, true])
    func `gives all bytes before the end or the error`(count: Int, fails: Bool) throws {
        // Its length is prime: no two slots are equal.
        let pattern = Data((0..<10_007).map { UInt8($0 % 251) })
        var bytes = Data()
        while bytes.count < count { bytes.append(pattern.prefix(count - bytes.count)) }
        var given = 0
        let source = unsafe ByteSource { buffer in
            if given == count, fails { throw Broken() }
            let piece = min(buffer.count, count - given, 200_003)
            unsafe bytes[given..<given + piece].withUnsafeBytes { unsafe buffer.copyMemory(from: $0) }
            given += piece
            return piece
        }
        var received = Data()
        var buffer = [UInt8](repeating: 0, count: 70_001)
        let result = Result {
            try ReadAhead.reading(source) { ahead in
                while case let piece = try unsafe buffer.withUnsafeMutableBytes(ahead.read), piece > 0 {
                    unsafe received.append(buffer, count: piece)
                }
            }
        }
        let isEqual = received == bytes
        #expect(isEqual)
        #expect(((try? result.get()) == nil) == fails)
    }

    @Test func `ends with a reader that gives up, having read a bounded amount`() {
        var given = 0
        let endless = unsafe ByteSource { buffer in
            given += buffer.count
            return buffer.count
        }
        var buffer = [UInt8](repeating: 0, count: ReadAhead.directBytes)
        #expect(throws: Broken.self) {
            try ReadAhead.reading(endless) { ahead in
                for _ in 0..<2 { _ = try unsafe buffer.withUnsafeMutableBytes(ahead.read) }
                throw Broken()
            }
        }
        #expect(given <= ReadAhead.directBytes + (ReadAhead.slotCount + 1) * ReadAhead.slotBytes)
    }
}

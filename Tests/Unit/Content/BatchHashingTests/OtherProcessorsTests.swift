// The C code for processors that the host may not be: compiled with clang, and run under QEMU.
import CSHA256
import Foundation
import TestSupport
import Testing

@testable import BatchHashing

// Safety: raw buffers are views of arrays, within one call.

@Suite(.tags(.slow), .enabled(if: Programs.areExpected, "needs clang and qemu-user-static"))
struct `SHA-256 for other processors` {
    @Test func `equals libcrypto on Arm, with and without its SHA instructions`() throws {
        try check("aarch64", features: [sha256_instructions.rawValue, 0])
    }

    /// QEMU has no AVX-512: this is the same source and width, compiled to narrower instructions.
    @Test func `equals libcrypto in sixteen lanes`() throws {
        try check("x86_64", flags: [#"-DSIXTEEN_LANES_TARGET="sse4.1""#], features: [sha256_avx512.rawValue])
    }

    private func check(_ architecture: String, flags: [String] = [], features: [UInt32]) throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "weft-sha256-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(at: folder) }
        let tests = URL(filePath: #filePath).deletingLastPathComponent().path
        let (sources, driver) = (SourceRoot.path + "/Sources/Base/CSHA256", folder.path + "/driver")
        let freestanding = ["-O2", "-ffreestanding", "-fno-stack-protector", "-nostdlib", "-static", "-fuse-ld=lld"]
        _ = try Programs.run(
            "clang",
            ["--target=\(architecture)-linux-gnu"] + freestanding + flags
                + ["-I", sources + "/include", sources + "/CSHA256.c", tests + "/Inputs/driver.c", "-o", driver])
        let ranges = Samples.ranges(seed: 1)
        for features in features {
            let words = [Int(features), ranges.count] + ranges.flatMap { [$0.lowerBound, $0.count] }
            let input = folder.appending(path: "input")
            try Data(unsafe words.withUnsafeBytes { unsafe Array($0) } + Samples.noise).write(to: input)
            let output = try Programs.run("qemu-\(architecture)-static", ["-cpu", "max", driver], input: input)
            let digests = stride(from: 0, to: output.count - 31, by: 32).map { offset in
                unsafe output.withUnsafeBytes { unsafe $0.loadUnaligned(fromByteOffset: offset, as: DigestWords.self) }
            }
            #expect(Samples.wrongLengths(digests, of: ranges) == [], "features \(features)")
        }
    }
}

private enum Programs {
    static let areExpected =
        ["clang", "qemu-aarch64-static", "qemu-x86_64-static"].allSatisfy { find($0) != nil }
        || ProcessInfo.processInfo.environment["CI"] == "true"

    /// Beside the Swift compiler, which brings clang and lld, or in PATH.
    private static func find(_ name: String) -> URL? {
        let path = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map {
            URL(filePath: String($0))
        }
        let toolchains = path.map { $0.appending(path: "swiftc") }.filter(isProgram)
            .map { $0.resolvingSymlinksInPath().deletingLastPathComponent() }
        return (toolchains + path).map { $0.appending(path: name) }.first(where: isProgram)
    }

    private static func isProgram(_ file: URL) -> Bool { FileManager.default.isExecutableFile(atPath: file.path) }

    static func run(_ name: String, _ arguments: [String], input: URL? = nil) throws -> [UInt8] {
        let (process, output) = (Process(), Pipe())
        let program = try #require(find(name), "\(name) is missing")
        process.executableURL = program
        process.arguments = arguments
        process.standardInput = try input.map { try FileHandle(forReadingFrom: $0) } ?? FileHandle.nullDevice
        process.standardOutput = output
        try process.run()
        let bytes = try output.fileHandleForReading.readToEnd() ?? Data()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "\(name) failed")
        return Array(bytes)
    }
}

// A seed tells the same story in every process, though each has hash tables of its own order.
import Foundation
import MeshSimulation
import Synchronization
import TestSupport
import Testing

@Suite struct `The story of a seed` {
    /// Where another process writes its stories.
    private static let variable = "WEFT_STORIES_FILE"
    private static let seeds: Range<UInt64> = 0..<4

    private static func told() throws -> [String] {
        try seeds.flatMap { seed in
            var random = SeededGenerator(seed: seed)
            let story = WholeStory.drawn(&random, isWild: true)
            return try Simulation.run(seed: seed) { clock in await story.tell(seed: seed, clock).lines }
                + SeededStory.dyingNodes.tell(seed).lines
                + Simulation.run(seed: seed) { clock in
                    let story = ClaimStory(seed: seed, .wild, clock)
                    await story.run()
                    return story.state.withLock { $0.lines }
                }
        }
    }

    @Test(.tags(.slow)) func `is the same in another process`() throws {
        let lines = try Self.told()
        if let path = ProcessInfo.processInfo.environment[Self.variable] {
            return try lines.joined(separator: "\n").write(toFile: path, atomically: true, encoding: .utf8)
        }
        let path = FileManager.default.temporaryDirectory.appending(path: "stories-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let process = Process()
        process.executableURL = URL(fileURLWithPath: CommandLine.arguments[0])
        process.arguments = ["--testing-library", "swift-testing", "--filter", "is the same in another process"]
        process.environment = ProcessInfo.processInfo.environment.merging([Self.variable: path]) { $1 }
        process.standardOutput = FileHandle.nullDevice
        try process.run()
        process.waitUntilExit()
        let others = try String(contentsOfFile: path, encoding: .utf8).split(
            separator: "\n", omittingEmptySubsequences: false)
        let difference = zip(lines, others).enumerated().first { $1.0 != $1.1 }
        #expect(difference == nil)
        #expect(lines.count == others.count && lines.count > 1_000)
    }
}

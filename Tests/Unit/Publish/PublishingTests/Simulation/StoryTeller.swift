// Tells the long stories of many seeds until one breaks a rule: Tests/Simulation/run says which ones.
import Foundation
import MeshSimulation

@main
enum StoryTeller {
    /// By the names that Tests/Simulation/run has for them.
    private static let stories: [String: [SeededStory]] = [
        "Builds": [
            .builtTwice, .harmlessHistory, .wildHistory, .keptGoing, .sharedFailures, .stoppedBuild, .twoBuilders,
            .dyingNodes, .checks, .calmRecords, .harmlessRecords, .wildRecords, .calmBranches, .harmlessBranches,
            .wildBranches, .mixedPlatforms, .indexes, .warmCaches, .dyingWarmNodes, .cacheRule,
            inTurn(.chains, .chainsOfTwoBuilders, .chainsOnDyingNodes),
        ],
        "Mesh": [
            inTurn(
                .wildMesh, .calmMesh, .wildMesh, .killedNode, .wildMesh, .awayClient, .recordedMesh, .branchedMesh,
                .mixedMesh, .brokenNodes, .crowdedMesh)
        ],
        "Publishing": [
            .publishing, .publishingVariants, .publishingBranches, .publishingInWildMesh, .cleanupBesideBuilds,
        ],
        "Great": [.greatMesh],
    ]
    /// Lines that say how far it is.
    private static let linesMax = 20

    /// Each seed has one of them.
    private static func inTurn(_ stories: SeededStory...) -> SeededStory {
        SeededStory { try stories[Int($0 % UInt64(stories.count))].tell($0) }
    }

    static func main() {
        let words = CommandLine.arguments.dropFirst()
        guard let name = words.first, words.count == 1, let told = stories[name] else {
            say("usage: StoryTeller \(stories.keys.sorted().joined(separator: "|")), of the seeds that WEFT_SEED says")
            exit(2)
        }
        let seeds = SeedRange.first(1_000)
        let step = max(seeds.count / linesMax, 1)
        for (number, seed) in seeds.enumerated() {
            for story in told {
                guard let trouble = story.trouble(seed: seed) else { continue }
                print("seed \(seed): \(trouble)\nTests/Simulation/run --seed \(seed) \(name)")
                exit(1)
            }
            if (number + 1).isMultiple(of: step) {
                say("\(name): \(number + 1) of \(seeds.count) seeds from \(seeds.lowerBound) on")
            }
        }
    }

    /// Beside the story, which is printed.
    private static func say(_ line: String) { FileHandle.standardError.write(Data((line + "\n").utf8)) }
}

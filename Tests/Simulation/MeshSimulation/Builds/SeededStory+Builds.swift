// The stories of the real coordinator and worker that are told of any seed.

extension SeededStory {
    package static let builtTwice = told { await Stories.twice($0, $1, .none) }
    package static let harmlessHistory = told { await Stories.history($0, $1, .harmless) }
    package static let wildHistory = told { await Stories.history($0, $1, .all) }
    package static let keptGoing = told(Stories.failures)
    package static let sharedFailures = told(Stories.sharedFailures)
    package static let stoppedBuild = told(Stories.stopped)
    package static let twoBuilders = told(Stories.pair)
    package static let dyingNodes = told { await MeshStories.told($0, $1) }
    package static let mixedPlatforms = told { await MeshStories.told($0, $1, mixesPlatforms: true) }
    package static let warmCaches = told(CacheScenarios.commits)
    package static let cacheRule = told { await CacheRuleStory.told($0, $1) }
    package static let cacheRuleIgnored = told { await CacheRuleStory.told($0, $1, ignoresNeeds: true) }
    package static let dyingWarmNodes = told {
        await MeshStories.told($0, $1, mixesPlatforms: $0.isMultiple(of: 3), hasCaches: true)
    }
    package static let chains = told(ChainScenarios.history)
    package static let chainsOfTwoBuilders = told(ChainScenarios.pair)
    package static let chainsOnDyingNodes = told { await MeshStories.told($0, $1, hasChains: true) }
    package static let indexes = told(IndexScenarios.run)
    package static let checks = told(Stories.checks)
    package static let calmRecords = told { await RecordStories.told($0, $1, .none) }
    package static let harmlessRecords = told { await RecordStories.told($0, $1, .harmless) }
    package static let wildRecords = told { await RecordStories.told($0, $1, .all) }
    package static let calmBranches = told { await BranchStories.told($0, $1, .none) }
    package static let harmlessBranches = told { await BranchStories.told($0, $1, .harmless) }
    package static let wildBranches = told { await BranchStories.told($0, $1, .all) }

    private static func told(_ story: @escaping @Sendable (UInt64, SimulatedClock) async -> SimulatedWorld) -> Self {
        SeededStory { seed in try Simulation.run(seed: seed) { clock in await story(seed, clock) } }
    }
}

// swift-tools-version: 6.2
import PackageDescription

// By group, from the bottom up: a module may use only the modules that are listed before it.
let modules: [Target] = [
    // Base: the system, Go's formats, hash functions and concurrency.
    library("COpenSSL", pkgConfig: "openssl", apt: "libssl-dev"),
    library("CNghttp2", pkgConfig: "libnghttp2", apt: "libnghttp2-dev"),
    library("CISAL", pkgConfig: "libisal", apt: "libisal-dev"),
    library("CYAML", pkgConfig: "yaml-0.1", apt: "libyaml-dev"),
    library("CSQLite", pkgConfig: "sqlite3", apt: "libsqlite3-dev"),
    .target(name: "CLinux", path: "Sources/Base/CLinux"),
    .target(name: "CTracing", path: "Sources/Base/CTracing"),
    .target(name: "CKeccak", path: "Sources/Base/CKeccak"),
    .target(name: "CSHA256", path: "Sources/Base/CSHA256"),
    .target(name: "CCurl", path: "Sources/Base/CCurl"),
    .target(name: "CArchive", path: "Sources/Base/CArchive"),
    .target(name: "CAnsible", path: "Sources/Base/CAnsible", exclude: ["runner"]),
    .plugin(name: "CommitPlugin", capability: .buildTool(), path: "cluster-config/dev/commit-plugin"),
    .target(name: "Commit", path: "Sources/Base/Commit", swiftSettings: .house, plugins: [.commit]),
    module("GoCompat", in: .base),
    module("SettingTables", in: .base),
    module("Digests", in: .base, uses: ["CKeccak", "COpenSSL"]),
    module("YAML", in: .base, uses: ["CYAML"]),
    module("SQLite", in: .base, uses: ["CSQLite"]),
    module("Wire", in: .base),
    module("Tasks", in: .base),
    module("Linux", in: .base, uses: ["CLinux", .system]),
    module("CommandSupport", in: .base, uses: [.system]),
    module("SSH", in: .base, uses: ["CLinux", "Digests", "Linux", .system]),

    // Content: images, layers and file trees.
    module("BatchHashing", in: .content, uses: ["COpenSSL", "CSHA256", "Digests"]),
    module("Images", in: .content, uses: ["Digests"]),
    module("FileTrees", in: .content, uses: ["BatchHashing", "CLinux", "Digests", "GoCompat", "Linux", .system]),
    module("Git", in: .content, uses: ["Digests", "FileTrees", "GoCompat", "Linux", "SSH", "Tasks", .system]),
    module(
        "Layers", in: .content,
        uses: ["CArchive", "CISAL", "CLinux", "Digests", "GoCompat", "Images", "Linux", "Wire", .system]),
    module("Mirroring", in: .content, uses: ["Digests", "Layers", "Linux", "Wire", .system]),
    module("InputTimes", in: .content, uses: ["Digests", "GoCompat", "Layers", "Linux", "Mirroring", "Wire"]),
    module(
        "BlobStore", in: .content,
        uses: ["Digests", "GoCompat", "Images", "Layers", "Linux", "SQLite", "Wire", .system]),

    // Network: TLS, HTTP, RPC and the registry client.
    module("HTTPMessages", in: .network, uses: ["GoCompat", .httpTypes]),
    module("RPC", in: .network, uses: ["Tasks", "Wire"]),
    module("TLS", in: .network, uses: ["COpenSSL"]),
    module(
        "HTTPClient", in: .network,
        uses: ["CCurl", "GoCompat", "HTTPMessages", "Linux", "TLS", .httpTypes, .logging, .system]),
    module(
        "Registry", in: .network,
        uses: [
            "Digests", "GoCompat", "HTTPClient", "HTTPMessages", "Images", "Layers", "Linux", "SettingTables", "TLS",
            "Tasks", .httpTypes, .logging, .system,
        ]),
    module("HTTP2", in: .network, uses: ["CNghttp2", .httpTypes]),
    module("PKI", in: .network, uses: ["COpenSSL", "Digests", "Linux", .system]),
    module(
        "Transport", in: .network,
        uses: ["HTTP2", "HTTPMessages", "Linux", "RPC", "TLS", .httpTypes, .logging, .nioCore, .nioHTTP1, .nioPosix]),
    module("GRPC", in: .network, uses: ["GoCompat", "HTTPMessages", "Tasks", "Transport", "Wire", .httpTypes]),

    // Solve: stages, their inputs, and the machines that plan and schedule them.
    module("Scheduling", in: .solve),
    module("Stages", in: .solve, uses: ["Digests", "GoCompat", "Images", "Scheduling"]),
    module("Reports", in: .solve, uses: ["Digests", "GoCompat", "Stages"]),
    module("Solver", in: .solve, uses: ["Digests", "Images", "Reports", "Scheduling", "Stages", "Tasks"]),
    module(
        "Fetching", in: .solve,
        uses: [
            "BlobStore", "Digests", "FileTrees", "Images", "Layers", "Linux", "Registry", "Reports", "Stages", "Tasks",
            .system,
        ]),
    module(
        "BuildInputs", in: .solve,
        uses: [
            "BlobStore", "Digests", "Fetching", "FileTrees", "Git", "GoCompat", "Images", "Linux", "SSH", "Stages",
            "Tasks", .system,
        ]),

    // Frontend: configurations and Dockerfiles, turned into stages.
    module("Dockerfiles", in: .frontend, uses: ["GoCompat", "Images"]),
    module("Templates", in: .frontend, uses: ["GoCompat"]),
    module(
        "Projects", in: .frontend, uses: ["Digests", "GoCompat", "Images", "Reports", "Stages", "Templates", "YAML"]),
    module(
        "DockerfileStages", in: .frontend,
        uses: ["Digests", "Dockerfiles", "GoCompat", "Images", "Projects", "SettingTables", "Stages"]),
    module(
        "StapelStages", in: .frontend, uses: ["Digests", "Dockerfiles", "GoCompat", "Images", "Projects", "Stages"]),
    module(
        "StapelFrontend", in: .frontend,
        uses: [
            "Digests", "FileTrees", "GoCompat", "Images", "Projects", "Reports", "Solver", "Stages", "StapelStages",
            "Tasks",
        ]),
    module(
        "GitMappings", in: .frontend,
        uses: [
            "BuildInputs", "Digests", "Fetching", "FileTrees", "Git", "GoCompat", "Linux", "Projects", "Stages",
            "StapelStages", "Tasks", .system,
        ]),
    module(
        "ImageSpecFrontend", in: .frontend,
        uses: ["Digests", "Dockerfiles", "GoCompat", "Images", "Projects", "Reports", "Solver", "Stages"]),
    module("Includes", in: .frontend, uses: ["FileTrees", "Git", "GitMappings", "GoCompat", "Projects", "Stages"]),
    module(
        "DockerfileFrontend", in: .frontend,
        uses: [
            "BuildInputs", "Digests", "DockerfileStages", "Dockerfiles", "Fetching", "FileTrees", "Git", "GoCompat",
            "Images", "Includes", "Projects", "Reports", "SSH", "Solver", "Stages", "Tasks", .system,
        ]),
    module("TemplateRuntime", in: .frontend, uses: ["COpenSSL", "Digests", "Linux", "PKI", "Templates"]),

    // Execute: running a stage on this host.
    module("StepCalls", in: .execute, uses: ["CLinux", "CTracing", "Linux", .system]),
    module(
        "Sandbox", in: .execute,
        uses: ["CLinux", "Digests", "GoCompat", "Images", "Linux", "StepCalls", "Stages", .system]),
    module(
        "Executor", in: .execute,
        uses: [
            "BlobStore", "CAnsible", "Digests", "Fetching", "GoCompat", "Images", "InputTimes", "Layers", "Linux",
            "Mirroring", "Registry", "Reports", "SSH", "Sandbox", "Stages", "Tasks", "Wire", .system,
        ]),

    // Publish: repos, ledgers and locks.
    module("Etcd", in: .publish, uses: ["GRPC", "HTTP2", "Linux", "TLS", .httpTypes, .nioCore, .nioPosix, .system]),
    module("Ledgers", in: .publish, uses: ["Digests", "Etcd", "Images", "Linux", .system]),
    module(
        "Kubernetes", in: .publish,
        uses: ["GoCompat", "HTTPClient", "Images", "Linux", "TLS", "Tasks", "YAML", .httpTypes]),
    module("Locks", in: .publish, uses: ["Digests", "HTTPClient", "Kubernetes", "Linux", "TLS", .httpTypes, .system]),
    module(
        "Publishing", in: .publish,
        uses: [
            "BlobStore", "Digests", "Fetching", "FileTrees", "GoCompat", "Images", "Layers", "Ledgers", "Linux",
            "Locks", "Registry", "Reports", "Solver", "Stages", "Tasks", .system,
        ]),
    module(
        "LockServer", in: .publish, uses: ["Digests", "Etcd", "HTTPMessages", "Linux", "Locks", .httpTypes, .system]),

    // Mesh: nodes, and what they say to each other.
    .target(name: "CDashboard", path: "Sources/Mesh/CDashboard", exclude: ["page"]),
    module(
        "RemoteCaching", in: .mesh,
        uses: [
            "BlobStore", "Digests", "Executor", "Fetching", "Images", "Layers", "Linux", "Mirroring", "Publishing",
            "Registry", "Reports", "Solver", "Stages", "Tasks", "Wire", .system,
        ]),
    module("Settings", in: .mesh, uses: ["GoCompat", "Images", "YAML"]),
    module("Gossip", in: .mesh, uses: ["Digests", "Wire"]),
    module(
        "MeshProtocol", in: .mesh,
        uses: ["Digests", "Gossip", "Images", "RPC", "Reports", "Scheduling", "Stages", "Tasks"]),
    module("Claims", in: .mesh, uses: ["Digests", "Gossip", "MeshProtocol", "RPC", "Solver", "Stages"]),
    module(
        "NodeState", in: .mesh,
        uses: [
            "Claims", "CommandSupport", "Digests", "Gossip", "Images", "MeshProtocol", "RPC", "Reports", "Scheduling",
            "Solver", "Stages", "Tasks",
        ]),
    module(
        "RegistryServer", in: .mesh,
        uses: [
            "BlobStore", "Digests", "GoCompat", "HTTPMessages", "Images", "Layers", "Linux", "Settings", "Tasks",
            .httpTypes, .system,
        ]),
    module(
        "PeerConnections", in: .mesh,
        uses: [
            "CommandSupport", "Digests", "Gossip", "HTTPMessages", "MeshProtocol", "NodeState", "PKI", "RPC",
            "Registry", "Settings", "TLS", "Tasks", "Transport", .httpTypes, .logging, .system,
        ]),
    module(
        "BlobExchange", in: .mesh,
        uses: [
            "BlobStore", "CommandSupport", "Digests", "Fetching", "FileTrees", "Gossip", "HTTPMessages", "Images",
            "Layers", "Linux", "MeshProtocol", "NodeState", "PeerConnections", "RPC", "Registry", "RegistryServer",
            "Reports", "Settings", "Stages", "Tasks", "Transport", .httpTypes, .logging, .system,
        ]),
    module(
        "LedgerRPC", in: .mesh,
        uses: ["Digests", "Ledgers", "MeshProtocol", "NodeState", "PeerConnections", "RPC", "Tasks", "Transport"]),
    module(
        "BuildRecords", in: .mesh,
        uses: [
            "CommandSupport", "Digests", "Linux", "MeshProtocol", "NodeState", "RPC", "Reports", "Scheduling", "Stages",
            "Tasks", .system,
        ]),
    module(
        "RemoteExecution", in: .mesh,
        uses: [
            "BlobExchange", "BlobStore", "BuildInputs", "BuildRecords", "Claims", "Digests", "Executor", "Fetching",
            "FileTrees", "GoCompat", "Gossip", "HTTPMessages", "Images", "Layers", "LedgerRPC", "Linux", "MeshProtocol",
            "Mirroring", "NodeState", "PKI", "PeerConnections", "RPC", "RemoteCaching", "Reports", "Sandbox",
            "Scheduling", "Solver", "Stages", "Tasks", "Transport", .httpTypes, .logging, .system,
        ]),
    module(
        "MeshAccess", in: .mesh,
        uses: [
            "CommandSupport", "Images", "Ledgers", "Linux", "MeshProtocol", "NodeState", "PKI", "PeerConnections",
            "RPC", "Registry", "RemoteExecution", "Sandbox", "Settings", "Stages", "TLS", "Tasks", "YAML", .logging,
            .system,
        ]),
    module(
        "Dashboard", in: .mesh,
        uses: [
            "BuildRecords", "CDashboard", "CommandSupport", "Digests", "GoCompat", "HTTPMessages", "Linux",
            "MeshAccess", "MeshProtocol", "NodeState", "PKI", "PeerConnections", "RPC", "Settings", "Tasks",
            "Transport", .httpTypes, .logging,
        ]),
    module(
        "MeshAdmin", in: .mesh,
        uses: [
            "CommandSupport", "Digests", "LedgerRPC", "Ledgers", "Linux", "MeshAccess", "MeshProtocol", "NodeState",
            "PKI", "PeerConnections", "RPC", "Settings", "TLS", "Tasks", .logging, .system,
        ]),
    module(
        "VoterSupervisor", in: .mesh,
        uses: [
            "CommandSupport", "Etcd", "Gossip", "Images", "LedgerRPC", "Ledgers", "Linux", "MeshAccess", "MeshProtocol",
            "NodeState", "PKI", "PeerConnections", "RPC", "Settings", "Transport", .logging, .system,
        ]),
    module(
        "OIDC", in: .mesh,
        uses: [
            "CommandSupport", "Digests", "GoCompat", "HTTPClient", "Kubernetes", "PKI", "Settings", "TLS", "Tasks",
            .httpTypes, .logging, .system,
        ]),
    module(
        "MeshPolicy", in: .mesh,
        uses: [
            "CommandSupport", "HTTPMessages", "Linux", "MeshAccess", "MeshAdmin", "MeshProtocol", "NodeState", "OIDC",
            "PKI", "PeerConnections", "RPC", "Reports", "Settings", "Tasks", "Transport", .httpTypes, .logging, .system,
        ]),
    module(
        "Enrollment", in: .mesh,
        uses: [
            "CommandSupport", "Digests", "Gossip", "HTTPMessages", "Images", "LedgerRPC", "Linux", "MeshAccess",
            "MeshAdmin", "MeshPolicy", "MeshProtocol", "NodeState", "OIDC", "PKI", "PeerConnections", "Settings", "TLS",
            "Tasks",
            "Transport", .httpTypes, .logging, .system,
        ]),
    module(
        "NodeDaemon", in: .mesh,
        uses: [
            "BlobExchange", "BlobStore", "BuildRecords", "Claims", "CommandSupport", "Dashboard", "Digests",
            "Enrollment", "Etcd", "Executor", "Fetching", "Gossip", "HTTPClient", "HTTPMessages", "Images", "LedgerRPC",
            "Ledgers",
            "Linux", "LockServer", "MeshAccess", "MeshPolicy", "MeshProtocol", "NodeState", "PKI", "PeerConnections",
            "Publishing",
            "RPC", "Registry", "RegistryServer", "RemoteCaching", "RemoteExecution", "Reports", "Sandbox", "Settings",
            "Stages", "TLS", "Tasks", "Transport", "VoterSupervisor", .httpTypes, .logging, .system,
        ]),
    module(
        "MeshSetup", in: .mesh,
        uses: [
            "CommandSupport", "Enrollment", "Kubernetes", "LedgerRPC", "Ledgers", "Linux", "MeshAccess", "MeshAdmin",
            "MeshPolicy", "MeshProtocol", "NodeDaemon", "NodeState", "PKI", "PeerConnections", "Sandbox", "Settings",
            "TLS",
            "Transport", "VoterSupervisor", .logging, .system,
        ]),

    // Commands: what the executable's commands do.
    module(
        "BuildKitSession", in: .commands,
        uses: ["FileTrees", "GRPC", "GoCompat", "HTTPClient", "Linux", "Registry", "SSH", "Tasks", .system]),
    module(
        "DockerOutputs", in: .commands,
        uses: [
            "BlobStore", "BuildInputs", "CommandSupport", "Digests", "DockerfileStages", "Dockerfiles", "GoCompat",
            "HTTPClient", "Images", "Layers", "Linux", "Publishing", "SettingTables", "Stages", .system,
        ]),
    module(
        "DockerFlags", in: .commands,
        uses: [
            "CommandSupport", "Digests", "DockerfileStages", "Dockerfiles", "GoCompat", "Images", "Projects",
            "Publishing", "SettingTables", "Stages", "Templates",
        ]),
    module(
        "RegistryCleanup", in: .commands,
        uses: [
            "Digests", "GoCompat", "HTTPClient", "Images", "Linux", "Projects", "Publishing", "Registry",
            "RemoteCaching", "Solver", "Stages", "Tasks", .httpTypes, .system,
        ]),
    module(
        "CIEnvironment", in: .commands,
        uses: ["CommandSupport", "Enrollment", "HTTPClient", "Linux", "PKI", "Registry", "Settings", .system]),
    module(
        "HelmValues", in: .commands,
        uses: [
            "CommandSupport", "Digests", "GoCompat", "Images", "Linux", "Projects", "Publishing", "Registry", "Reports",
            "Solver", "Tasks", "TemplateRuntime", "Templates", "YAML", .system,
        ]),
    module(
        "CommandOptions", in: .commands,
        uses: [
            "BlobStore", "CommandSupport", "Images", "Kubernetes", "Layers", "Linux", "MeshAccess", "PKI", "Registry",
            "SSH", "Settings", "TLS", .system,
        ]),
    module(
        "ProjectLoading", in: .commands,
        uses: [
            "BlobStore", "BuildInputs", "CommandOptions", "CommandSupport", "Digests", "DockerFlags",
            "DockerfileFrontend", "DockerfileStages", "FileTrees", "Git", "GitMappings", "GoCompat", "Images",
            "Includes", "Linux", "Projects", "Publishing", "Registry", "Reports", "SSH", "Sandbox", "Solver", "Stages",
            "Tasks", "TemplateRuntime", .system,
        ]),
    module(
        "RebuildCauses", in: .commands,
        uses: [
            "BlobStore", "CommandSupport", "Digests", "GoCompat", "Images", "Linux", "MeshProtocol", "ProjectLoading",
            "Projects", "Reports", "Solver", "Stages", "StapelStages", .system,
        ]),
    module(
        "BuildDriver", in: .commands,
        uses: [
            "BlobExchange", "BlobStore", "BuildInputs", "BuildRecords", "CommandOptions", "CommandSupport", "Digests",
            "DockerFlags", "DockerfileFrontend", "DockerfileStages", "Dockerfiles", "Executor", "Fetching", "FileTrees",
            "Git", "GitMappings", "GoCompat", "ImageSpecFrontend", "Images", "Kubernetes", "Layers", "LedgerRPC",
            "Ledgers", "Linux", "Locks", "MeshAccess", "MeshProtocol", "NodeState", "PKI", "PeerConnections",
            "ProjectLoading", "Projects", "Publishing", "RPC", "RebuildCauses", "Registry", "RemoteCaching",
            "RemoteExecution", "Reports", "SSH", "Sandbox", "Scheduling", "Settings", "Solver", "Stages",
            "StapelFrontend", "StapelStages", "TLS", "Tasks", .logging, .system,
        ]),
    module(
        "DockerBuilds", in: .commands,
        uses: [
            "BlobStore", "BuildDriver", "BuildInputs", "CommandOptions", "CommandSupport", "Digests", "DockerFlags",
            "DockerOutputs", "DockerfileFrontend", "DockerfileStages", "Dockerfiles", "Fetching", "FileTrees", "Git",
            "GoCompat", "Images", "Layers", "Linux", "Mirroring", "ProjectLoading", "Projects", "Publishing",
            "Registry", "Reports", "SSH", "Sandbox", "Solver", "Stages", "Tasks", .system,
        ]),
    module(
        "ImageCommands", in: .commands,
        uses: [
            "BuildDriver", "CommandOptions", "CommandSupport", "DockerOutputs", "Dockerfiles", "Fetching", "Git",
            "GoCompat", "Images", "Kubernetes", "Linux", "MeshAccess", "ProjectLoading", "Projects", "Publishing",
            "Registry", "RegistryCleanup", "RemoteCaching", "Reports", "Sandbox", "Solver", "Stages", "Tasks", .system,
        ]),
    module(
        "BuildKitServer", in: .commands,
        uses: [
            "BlobStore", "BuildDriver", "BuildInputs", "BuildKitSession", "BuildRecords", "CommandSupport", "Digests",
            "DockerBuilds", "DockerFlags", "DockerOutputs", "DockerfileStages", "Dockerfiles", "GRPC", "Git",
            "GoCompat", "HTTPMessages", "Images", "Linux", "MeshAccess", "MeshProtocol", "NodeDaemon", "PKI",
            "PeerConnections", "Publishing", "RPC", "Registry", "RemoteCaching", "Reports", "Sandbox", "SettingTables",
            "Settings", "Stages", "TLS", "Tasks", "Transport", .httpTypes, .logging, .system,
        ]),
    module("WerfFlags", in: .commands, uses: ["BuildDriver", "CommandSupport", "SettingTables"]),
    module("DigestListing", in: .commands, uses: ["Digests", "FileTrees", "GoCompat", "Linux"]),
    module(
        "HostChecks", in: .commands,
        uses: [
            "BlobStore", "Etcd", "Executor", "Git", "Gossip", "HTTPClient", "Images", "Linux", "MeshAccess",
            "MeshProtocol", "NodeDaemon", "NodeState", "PeerConnections", "RPC", "Registry", "Reports", "Sandbox",
            "Settings", "Stages", "Tasks", .system,
        ]),

    // The command line, and the one place that joins the parts.
    .target(
        name: "weft",
        dependencies: [
            "BlobStore", "BuildDriver", "BuildKitServer", "BuildRecords", "CIEnvironment", "CommandOptions",
            "CommandSupport", "Commit", "Dashboard", "DigestListing", "Digests", "DockerBuilds", "DockerFlags",
            "DockerOutputs", "Enrollment", "Executor", "Fetching", "FileTrees", "Gossip", "HelmValues", "HostChecks",
            "ImageCommands", "ImageSpecFrontend", "Images", "Kubernetes", "LedgerRPC", "Ledgers", "Linux", "LockServer",
            "MeshAccess", "MeshAdmin", "MeshPolicy", "MeshProtocol", "MeshSetup", "NodeDaemon", "NodeState", "PKI",
            "PeerConnections", "ProjectLoading", "Projects", "RebuildCauses", "Registry", "RegistryCleanup",
            "RemoteCaching", "Reports", "SSH", "Sandbox", "StepCalls", "Settings", "Solver", "Stages", "StapelStages",
            "TLS", "Tasks", "Templates", "Transport", "VoterSupervisor", "WerfFlags", .arguments, .logging, .system,
        ],
        swiftSettings: .house
    ),
    .executableTarget(name: "WeftMain", dependencies: ["weft"], swiftSettings: .program, linkerSettings: .program),

    // Tests, a folder per module. All of `tests(of:)` may import TestSupport.
    .target(name: "TestSupport", path: "Tests/Support/TestSupport", swiftSettings: .house),
    tests(of: "GoCompat", in: .base),
    tests(of: "Digests", in: .base, with: ["CKeccak", "COpenSSL"]),
    tests(of: "BatchHashing", in: .content, with: ["CSHA256", "Digests"], inputs: true),
    tests(of: "Images", in: .content, with: ["Digests"]),
    tests(of: "Dockerfiles", in: .frontend, with: ["GoCompat"], inputs: true),
    tests(of: "Templates", in: .frontend, inputs: true),
    tests(of: "YAML", in: .base),
    tests(of: "Wire", in: .base),
    tests(of: "Projects", in: .frontend, with: ["GoCompat", "Images", "Stages"], inputs: true),
    tests(of: "Reports", in: .solve, with: ["Digests", "Stages"], inputs: true),
    tests(
        of: "DockerfileStages", in: .frontend,
        with: ["Digests", "Dockerfiles", "GoCompat", "Images", "Projects", "Stages"]),
    tests(of: "StapelStages", in: .frontend, with: ["Digests", "Images", "Projects", "Stages"]),
    tests(of: "Stages", in: .solve, with: ["Digests"]),
    tests(of: "Scheduling", in: .solve),
    .target(
        name: "MembershipSimulation", dependencies: ["Digests", "Gossip"],
        path: "Tests/Simulation/MembershipSimulation",
        swiftSettings: .house),
    .target(
        name: "MeshSimulation",
        dependencies: [
            "Claims", "Digests", "Gossip", "Images", "MembershipSimulation", "MeshProtocol", "NodeState", "Projects",
            "RPC", "Reports", "Scheduling", "Solver", "Stages",
        ],
        path: "Tests/Simulation/MeshSimulation", swiftSettings: .house),
    .executableTarget(
        name: "SlotSimulation", dependencies: ["MembershipSimulation", "NodeState", "Scheduling", .arguments],
        path: "Tests/Simulation/SlotSimulation", swiftSettings: .house),
    .testTarget(
        name: "HouseTests", dependencies: ["TestSupport"], path: "Tests/Unit/HouseTests", swiftSettings: .house),
    .testTarget(
        name: "WeftTests",
        dependencies: [
            "BuildDriver", "BuildKitServer", "CommandOptions", "CommandSupport", "DigestListing", "DockerFlags",
            "DockerOutputs", "DockerfileStages", "Fetching", "FileTrees", "Git", "ImageCommands", "Images", "Ledgers",
            "MeshAccess", "MeshAdmin", "MeshProtocol", "NodeState", "PKI", "PeerConnections", "ProjectLoading",
            "Projects", "RPC", "Registry", "Reports", "Sandbox", "SettingTables", "Settings", "Stages", "TLS",
            "TestSupport", "WerfFlags", "weft", .arguments, .logging, .system,
        ],
        path: "Tests/Unit/WeftTests", exclude: ["Inputs"], swiftSettings: .house),
    tests(of: "Tasks", in: .base, with: ["MeshSimulation"]),
    tests(
        of: "Solver", in: .solve,
        with: [
            "Digests", "DockerfileStages", "Dockerfiles", "Images", "MeshSimulation", "NodeState", "Projects",
            "Reports", "Scheduling", "Stages",
        ]),
    tests(
        of: "ImageSpecFrontend", in: .frontend, with: ["Digests", "Images", "Projects", "Reports", "Solver", "Stages"]),
    tests(of: "Linux", in: .base, with: ["CLinux", .system]),
    tests(of: "FileTrees", in: .content, with: ["Digests", "GoCompat", .system]),
    tests(
        of: "Git", in: .content,
        with: [
            "BlobStore", "BuildInputs", "Digests", "FileTrees", "GitMappings", "GoCompat", "Linux", "Projects",
            "Stages",
            "StapelStages", .system,
        ]),
    tests(of: "Layers", in: .content, with: ["CISAL", "CLinux", "Digests", "Images", "Linux", .system], inputs: true),
    tests(of: "Mirroring", in: .content, with: ["Digests", "Layers", "Linux", "Wire", .system]),
    tests(of: "InputTimes", in: .content, with: ["Digests", "GoCompat", "Layers", "Linux", .system]),
    tests(of: "BlobStore", in: .content, with: ["CLinux", "Digests", "Images", "Layers", "Linux", "SQLite", .system]),
    tests(
        of: "Sandbox", in: .execute,
        with: ["CLinux", "Digests", "GoCompat", "Images", "Layers", "Linux", "Stages", .system]),
    tests(of: "HTTPClient", in: .network, with: ["LinkTesting", "TLS", .httpTypes], inputs: true),
    tests(
        of: "Registry", in: .network,
        with: ["Digests", "HTTPClient", "Images", "Linux", .httpTypes, .logging, .nioCore, .nioPosix, .system]),
    .target(
        name: "EtcdTesting", dependencies: ["Etcd", "TestSupport", .system], path: "Tests/Support/EtcdTesting",
        swiftSettings: .house),
    tests(of: "Etcd", in: .publish, with: ["EtcdTesting", "GRPC", .system]),
    .target(
        name: "LedgerTesting", dependencies: ["Digests", "Ledgers"], path: "Tests/Support/LedgerTesting",
        swiftSettings: .house),
    .executableTarget(
        name: "LedgerProposers",
        dependencies: [
            "Digests", "LedgerRPC", "LedgerTesting", "Ledgers", "MeshProtocol", "NodeState", "PKI", "PeerConnections",
            "RPC", "TLS", .arguments, .logging, .system,
        ],
        path: "Tests/Support/LedgerProposers", swiftSettings: .house),
    tests(
        of: "Ledgers", in: .publish,
        with: ["Digests", "Etcd", "EtcdTesting", "Images", "LedgerTesting", "MeshSimulation", .system]),
    tests(
        of: "DockerfileFrontend", in: .frontend,
        with: [
            "BlobStore", "BuildInputs", "Digests", "Fetching", "FileTrees", "Git", "GoCompat", "Linux", "Projects",
            "Sandbox",
            "Stages", .system,
        ]),
    tests(of: "SSH", in: .base, with: ["Linux", .system]),
    tests(
        of: "Executor", in: .execute,
        with: [
            "BlobStore", "Digests", "Fetching", "InputTimes", "Linux", "Mirroring", "Reports", "Sandbox", "Stages",
            .system,
        ]),
    tests(
        of: "Locks", in: .publish,
        with: ["Digests", "HTTPMessages", "Kubernetes", "LinkTesting", "TLS", "Transport", .httpTypes, .logging]),
    tests(of: "LockServer", in: .publish, with: ["Etcd", "EtcdTesting", "HTTPMessages", "Locks", .httpTypes, .system]),
    tests(
        of: "RegistryCleanup", in: .commands,
        with: ["Digests", "HTTPClient", "Images", "Projects", "Registry", "Solver", "Stages", .httpTypes]),
    tests(
        of: "Publishing", in: .publish,
        with: [
            "Digests", "FileTrees", "HTTPMessages", "Images", "LedgerTesting", "Ledgers", "Locks", "MeshSimulation",
            "Registry", "RegistryCleanup", "Reports", "Solver", "Stages", "Transport", .httpTypes, .logging, .system,
        ], except: ["Simulation/StoryTeller.swift"]),
    tests(
        of: "LedgerRPC", in: .mesh,
        with: [
            "Digests", "Etcd", "EtcdTesting", "Images", "Ledgers", "MeshProtocol", "RPC", "Transport", .logging,
        ]),
    // The driver, and the modules on either side of it. One target compiles faster than six.
    tests(
        of: "BuildDriver", in: .commands,
        with: [
            "BlobStore", "CommandOptions", "CommandSupport", "Digests", "DockerFlags", "ImageCommands", "Images",
            "Ledgers",
            "MeshProtocol", "ProjectLoading", "Projects", "RPC", "RebuildCauses", "Reports", "Sandbox", "Scheduling",
            "Solver", "Stages", "Tasks", .system,
        ]),
    tests(of: "BuildRecords", in: .mesh, with: ["MeshProtocol", "NodeState", "RPC", "Reports", "Stages", .system]),
    tests(
        of: "BuildKitServer", in: .commands,
        with: [
            "BlobStore", "CommandSupport", "Digests", "DockerFlags", "DockerOutputs", "Dockerfiles", "GRPC", "Images",
            "Projects", "Reports", "Stages",
        ]),
    tests(of: "BuildKitSession", in: .commands, with: ["FileTrees", "GRPC", "GoCompat", "Linux", "Registry", .system]),
    tests(
        of: "GRPC", in: .network,
        with: ["GoCompat", "HTTPMessages", "Transport", .httpTypes, .logging, .nioCore, .nioPosix]),
    tests(of: "DockerFlags", in: .commands, with: ["Digests", "Images", "Projects", "Stages"]),
    tests(
        of: "DockerOutputs", in: .commands,
        with: [
            "BlobStore", "BuildInputs", "CommandSupport", "Digests", "Fetching", "GoCompat", "Images", "Layers",
            "Linux", "Publishing", "Registry", "Reports", "Solver", "Stages", .logging, .system,
        ]),
    tests(of: "Dashboard", in: .mesh, with: ["BuildRecords", "PKI", "RPC"]),
    tests(of: "VoterSupervisor", in: .mesh, with: ["MeshProtocol", .system]),
    tests(of: "CIEnvironment", in: .commands, with: ["Registry"]),
    // Blob exchange and remote execution between nodes in one process.
    .testTarget(
        name: "PeeringTests",
        dependencies: [
            "BlobExchange", "BlobStore", "BuildInputs", "BuildRecords", "Claims", "Digests", "Executor", "Fetching",
            "Gossip", "HTTPMessages", "Images", "Layers", "Linux", "MeshProtocol", "NodeState", "PKI",
            "PeerConnections", "RPC",
            "Registry", "RegistryServer", "RemoteExecution", "Reports", "Scheduling", "Settings", "Solver", "Stages",
            "TLS", "Tasks", "TestSupport", "Transport", .httpTypes, .logging, .system,
        ], path: "Tests/Unit/Mesh/PeeringTests", swiftSettings: .house),
    tests(
        of: "RemoteCaching", in: .mesh,
        with: ["BlobStore", "Digests", "Executor", "Images", "Mirroring", "Stages", "Wire"],
        inputs: true),
    tests(of: "Settings", in: .mesh, with: ["Images"], inputs: true),
    tests(of: "HTTPMessages", in: .network),
    .target(name: "LinkTesting", dependencies: ["TLS"], path: "Tests/Support/LinkTesting", swiftSettings: .house),
    tests(of: "TLS", in: .network, with: ["LinkTesting"]),
    tests(of: "HTTP2", in: .network, with: ["LinkTesting", .httpTypes]),
    tests(
        of: "Transport", in: .network,
        with: ["HTTP2", "HTTPMessages", "LinkTesting", "RPC", "TLS", .httpTypes, .logging, .nioCore, .nioPosix]),
    tests(of: "Gossip", in: .mesh, with: ["MembershipSimulation"]),
    tests(
        of: "RegistryServer", in: .mesh,
        with: [
            "BlobStore", "CLinux", "Digests", "HTTPMessages", "Images", "Layers", "Linux", "Settings", .httpTypes,
            .system,
        ]),
    .testTarget(
        name: "RegistryClientsTests",
        dependencies: [
            "BlobStore", "Digests", "HTTPMessages", "Images", "Layers", "RegistryServer", "Settings", "TestSupport",
            "Transport", .logging, .system,
        ], path: "Tests/Unit/Mesh/RegistryClientsTests", swiftSettings: .house),
    tests(of: "TemplateRuntime", in: .frontend, with: ["Templates"]),
    tests(
        of: "Enrollment", in: .mesh,
        with: [
            "CommandSupport", "Gossip", "HTTPMessages", "LedgerRPC", "MeshProtocol", "MeshSetup", "NodeState", "PKI",
            "PeerConnections", "Settings", "TLS", "Transport", .httpTypes, .logging,
        ]),
    tests(of: "MeshPolicy", in: .mesh, with: ["PKI", "Settings", .logging, .system]),
    tests(of: "OIDC", in: .mesh, with: ["PKI", "Settings", .logging], inputs: true),
    tests(of: "PKI", in: .network, with: ["COpenSSL", "Digests", .system], inputs: true),

    // Readers of strangers' bytes, and the tests that compare with them.
    .target(
        name: "FuzzTargets",
        dependencies: [
            "BlobStore", "BuildKitServer", "BuildKitSession", "BuildRecords", "Digests", "DockerFlags", "DockerOutputs",
            "DockerfileStages", "Dockerfiles", "Etcd", "FileTrees", "GRPC", "Git", "GoCompat", "Gossip", "HTTP2",
            "HTTPMessages", "Images", "Layers", "LinkTesting", "Linux", "LockServer", "Locks", "MeshProtocol",
            "MeshSimulation", "OIDC", "PKI", "Projects", "RPC", "Registry", "RegistryServer", "RemoteCaching",
            "Reports", "Settings", "Stages", "TLS", "Templates", .httpTypes, .system,
        ],
        path: "Tests/Support/FuzzTargets", swiftSettings: .house),
    .testTarget(
        name: "FuzzTargetsTests", dependencies: ["FuzzTargets", "TestSupport"], path: "Tests/Unit/FuzzTargetsTests",
        swiftSettings: .house),
    // RPC, the protocol, claims and node state, which share their simulated links and messages.
    .testTarget(
        name: "MeshTests",
        dependencies: [
            "BuildRecords", "Claims", "Digests", "FuzzTargets", "Gossip", "Images", "MembershipSimulation",
            "MeshProtocol",
            "MeshSimulation", "NodeState", "RPC", "Reports", "Scheduling", "Solver", "Stages", "TestSupport",
        ], path: "Tests/Unit/Mesh/MeshTests", exclude: ["Inputs"], swiftSettings: .house),
]

/// Only Tests/Fuzzing/run asks for it: its `main` is libFuzzer's, and everything is compiled to count what runs.
let fuzzing: [Target] =
    Context.environment["WEFT_FUZZING"] == nil
    ? []
    : [
        .executableTarget(
            name: "Fuzzing", dependencies: ["FuzzTargets"], path: "Tests/Fuzzing",
            exclude: ["Dictionaries", "Inputs", "run"],
            swiftSettings: .house + [.unsafeFlags(["-parse-as-library"])])
    ]

/// Only Tests/Simulation/run asks for it: it runs the simulations that are too long for a test target, which is unoptimized.
let stories: [Target] =
    Context.environment["WEFT_STORIES"] == nil
    ? []
    : [
        .executableTarget(
            name: "StoryTeller",
            dependencies: [
                "Digests", "Images", "LedgerTesting", "Ledgers", "Locks", "MeshSimulation", "Publishing", "Registry",
                "RegistryCleanup", "Reports", "Solver", "Stages",
            ],
            path: "Tests/Unit/Publish/PublishingTests/Simulation", swiftSettings: .house)
    ]

/// Only those who measure ask for them: the benchmark tool is no dependency of anything else.
let benchmarks: [Target] =
    Context.environment["WEFT_BENCHMARKS"] == nil
    ? []
    : [
        .target(
            name: "ScheduleShapes", dependencies: ["Scheduling"], path: "benchmarks/ScheduleShapes",
            swiftSettings: .house),
        .executableTarget(
            name: "SchedulerDrain", dependencies: ["ScheduleShapes", "Scheduling"], path: "benchmarks/SchedulerDrain",
            swiftSettings: .house),
        .target(name: "LoadMeasuring", path: "benchmarks/LoadMeasuring", swiftSettings: .house),
        .executableTarget(
            name: "LedgerLoad",
            dependencies: [
                "Digests", "Etcd", "Images", "Ledgers", "LoadMeasuring", "Locks", "Registry", .arguments, .logging,
            ],
            path: "benchmarks/LedgerLoad", swiftSettings: .house),
        .executableTarget(
            name: "MeshLoad",
            dependencies: [
                "BlobExchange", "BlobStore", "Digests", "Images", "Linux", "LoadMeasuring", "MeshProtocol", "NodeState",
                "PKI", "PeerConnections", "RPC", "Registry", "Settings", "TLS", .arguments, .logging, .system,
            ],
            path: "benchmarks/MeshLoad", swiftSettings: .house),
        .target(name: "GrowthTables", path: "benchmarks/GrowthTables", swiftSettings: .house),
        .executableTarget(
            name: "MembershipTable", dependencies: ["Gossip", "GrowthTables", "MembershipSimulation"],
            path: "benchmarks/MembershipTable", swiftSettings: .house),
        .executableTarget(
            name: "AvailabilityTable", dependencies: ["Gossip", "GrowthTables", "MembershipSimulation"],
            path: "benchmarks/AvailabilityTable", swiftSettings: .house),
        .target(
            name: "BenchmarkBodies",
            dependencies: ["BatchHashing", "Digests", "FileTrees", "Layers", "ScheduleShapes", .system],
            path: "benchmarks/BenchmarkBodies", swiftSettings: .house),
        .target(
            name: "BenchmarkRegistration", dependencies: ["BenchmarkBodies", .benchmark],
            path: "benchmarks/BenchmarkRegistration", swiftSettings: .house),
        .executableTarget(
            name: "Measure", dependencies: ["BenchmarkBodies", "Layers", .system], path: "benchmarks/Measure",
            swiftSettings: .house),
        benchmark(of: "Hashing"),
        benchmark(of: "Layers"),
        benchmark(of: "Scheduling"),
    ]

let targets = selected(
    recompiled((stories.isEmpty ? modules : withoutStories(modules) + stories) + fuzzing + benchmarks))

// The unit tests link the modules of the release build, so that Sources is compiled once and its loops run optimized.
// Optimizing the tests and their helpers would take longer than running them. Simulations and the fuzzer need the speed.
let testHelpers = ["EtcdTesting", "FuzzTargets", "LedgerProposers", "LinkTesting", "TestSupport"]
// These read flags, print, and set up or inspect a host. Unoptimized, they compile in a third of the time.
// Code that runs for every file, byte or request does not belong in them.
let coldModules = [
    "CIEnvironment", "Enrollment", "HelmValues", "HostChecks", "MeshAdmin", "MeshPolicy", "MeshSetup", "weft",
]
for target in targets where target.swiftSettings != nil {
    let testFlags = ["-Onone", "-no-emit-module-separately-wmo", "-index-ignore-system-modules"]
    target.swiftSettings?.append(.unsafeFlags(target.isTest ? testFlags : ["-enable-testing"], .release))
    if fuzzing.isEmpty, (testHelpers + coldModules).contains(target.name) {
        target.swiftSettings?.append(.unsafeFlags(["-Onone"], .release))
    }
}

let package = Package(
    name: "weft",
    products: targets.contains { $0.name == "WeftMain" } ? [.executable(name: "weft", targets: ["WeftMain"])] : [],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-http-types", exact: "1.8.0", traits: []),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-system", exact: "1.8.1"),
    ]
        + (benchmarks.isEmpty
            ? [] : [.package(url: "https://github.com/ordo-one/benchmark", exact: "1.38.1", traits: [])]),
    targets: targets,
    swiftLanguageModes: [.v6]
)

/// No file belongs to two targets: what StoryTeller tells is a part of PublishingTests otherwise.
func withoutStories(_ modules: [Target]) -> [Target] { modules.filter { $0.name != "PublishingTests" } }

/// `targets`, each with everything below it as a dependency: values hold values of lower modules, so their layout
/// changes with those, and a build that only looks at direct uses would link modules that do not fit together.
func recompiled(_ targets: [Target]) -> [Target] {
    let shims: Set = ["CAnsible", "CArchive", "CCurl", "CDashboard", "CKeccak", "CLinux", "CSHA256", "CTracing"]
    let swift = Set(targets.filter { $0.type != .system && !shims.contains($0.name) }.map(\.name))
    var below: [String: Set<String>] = [:]
    for target in targets {
        let direct = target.localDependencies
        let all = direct.reduce(into: Set(direct)) { $0.formUnion(below[$1] ?? []) }
        below[target.name] = all
        target.dependencies += all.subtracting(direct).intersection(swift).sorted().map { .byName(name: $0) }
    }
    return targets
}

/// With `WEFT_TESTS=Git,Layers`, only those modules' tests and what they import. SwiftPM links all test targets into one
/// program, so `swift test --filter` alone would compile everything.
func selected(_ targets: [Target]) -> [Target] {
    guard let names = Context.environment["WEFT_TESTS"], !names.isEmpty else { return targets }
    var needed = Set(names.split(separator: ",").map { "\($0)Tests" })
    var count = 0
    while needed.count > count {
        count = needed.count
        needed.formUnion(targets.filter { needed.contains($0.name) }.flatMap(\.localDependencies))
    }
    if needed.contains("Commit") { needed.insert("CommitPlugin") }
    return targets.filter { needed.contains($0.name) }
}

extension Target {
    /// The targets of this package that it depends on.
    var localDependencies: [String] {
        dependencies.compactMap { if case .byNameItem(let name, _) = $0 { name } else { nil } }
    }
}

extension Target.Dependency {
    static var arguments: Self { .product(name: "ArgumentParser", package: "swift-argument-parser") }
    static var benchmark: Self { .product(name: "Benchmark", package: "benchmark") }
    static var httpTypes: Self { .product(name: "HTTPTypes", package: "swift-http-types") }
    static var logging: Self { .product(name: "Logging", package: "swift-log") }
    static var nioCore: Self { .product(name: "NIOCore", package: "swift-nio") }
    static var nioHTTP1: Self { .product(name: "NIOHTTP1", package: "swift-nio") }
    static var nioPosix: Self { .product(name: "NIOPosix", package: "swift-nio") }
    static var system: Self { .product(name: "SystemPackage", package: "swift-system") }
}

extension Target.PluginUsage {
    static var commit: Self { .plugin(name: "CommitPlugin") }
}

extension BuildSettingCondition {
    static var release: Self { .when(configuration: .release) }
}

extension [LinkerSetting] {
    /// `--static-swift-stdlib` would apply to the tests too, and Swift Testing has no static library. The static runtime has
    /// 50,000 symbols, which each start would go through if they were exported.
    static var program: Self { [.unsafeFlags(["-static-stdlib", "-Xlinker", "--no-export-dynamic"], .release)] }
}

extension [SwiftSetting] {
    /// With this flag the object file names the archives that the static runtime needs.
    static var program: Self { house + [.unsafeFlags(["-static-stdlib"], .release)] }

    static var house: Self {
        [
            .enableUpcomingFeature("ExistentialAny"),
            .enableUpcomingFeature("InternalImportsByDefault"),
            .enableUpcomingFeature("MemberImportVisibility"),
            .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
            .strictMemorySafety(),
            .treatAllWarnings(as: .error),
        ]
    }
}

/// The directories of Sources and of Tests/Unit, beside the executable's.
enum Group: String {
    case base = "Base"
    case content = "Content"
    case network = "Network"
    case solve = "Solve"
    case frontend = "Frontend"
    case execute = "Execute"
    case publish = "Publish"
    case mesh = "Mesh"
    case commands = "Commands"
}

func module(_ name: String, in group: Group, uses modules: [Target.Dependency] = []) -> Target {
    .target(name: name, dependencies: modules, path: "Sources/\(group.rawValue)/\(name)", swiftSettings: .house)
}

func library(_ name: String, pkgConfig: String, apt package: String) -> Target {
    .systemLibrary(name: name, path: "Sources/Base/\(name)", pkgConfig: pkgConfig, providers: [.apt([package])])
}

/// `inputs`: the folder `Inputs` holds saved inputs, which tests read by path. `except`: files of another target.
func tests(
    of name: String, in group: Group, with modules: [Target.Dependency] = [], inputs: Bool = false,
    except files: [String] = []
) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: [.byName(name: name), "TestSupport"] + modules,
        path: "Tests/Unit/\(group.rawValue)/\(name)Tests", exclude: (inputs ? ["Inputs"] : []) + files,
        swiftSettings: .house)
}

/// The tool finds its targets by the folder `Benchmarks`.
func benchmark(of subject: String) -> Target {
    .executableTarget(
        name: "\(subject)Benchmarks", dependencies: ["BenchmarkBodies", "BenchmarkRegistration", .benchmark],
        path: "benchmarks/Benchmarks/\(subject)", swiftSettings: .house,
        plugins: [.plugin(name: "BenchmarkPlugin", package: "benchmark")])
}

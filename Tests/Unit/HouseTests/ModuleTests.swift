// Which module may use what: the direction between groups, what stays pure, and the borders to the outside.
import Foundation
import Testing

@Suite struct `Modules` {
    /// What comes with the toolchain; Foundation has a list of its own.
    static let toolchain: Set = [
        "Dispatch", "Distributed", "Foundation", "FoundationEssentials", "Glibc", "Synchronization", "Testing",
    ]

    /// The directories of Sources from the bottom up, each with those that it may import from.
    static let groups: [(name: String, below: Set<String>)] = {
        let shared: Set = ["Base", "Content", "Network", "Solve"]
        return [
            ("Base", []), ("Content", ["Base"]), ("Network", ["Base", "Content"]),
            ("Solve", ["Base", "Content", "Network"]), ("Frontend", shared), ("Execute", shared), ("Publish", shared),
            ("Mesh", shared.union(["Execute", "Publish"])),
            ("Commands", shared.union(["Frontend", "Execute", "Publish", "Mesh"])),
        ]
    }()

    static let groupsOfModules = Dictionary(SourceTree.sources.map { ($0.module, $0.group) }) { first, _ in first }

    static let values: Set = [
        "GoCompat",
        "Digests", "Images", "Dockerfiles", "Templates", "Projects", "Stages", "DockerfileStages", "Reports",
        "Settings", "Wire", "YAML",
    ]
    static let machines: Set = [
        "Solver/Naming", "Solver/Planning", "Scheduling", "Gossip", "BlobStore/Cleaning",
    ]
    /// What runs in the simulation, beside values and machines.
    static let actors: Set = ["Solver", "RPC", "MeshProtocol", "Claims", "NodeState", "Tasks/JobStopper.swift"]

    /// The executable and the modules that carry out its commands: they may use FoundationEssentials anywhere.
    static let commands: Set = [
        "weft", "BuildDriver", "CommandSupport", "HelmValues", "HostChecks", "MeshAccess", "MeshAdmin", "NodeDaemon",
        "VoterSupervisor", "Enrollment", "MeshPolicy", "MeshSetup", "Dashboard", "WeftMain", "CommandOptions",
        "DockerBuilds", "ImageCommands", "ProjectLoading", "RebuildCauses",
    ]

    /// Where else Foundation is used, and for what.
    static let foundation: [String: String] = [
        "DockerOutputs/ScanResult.swift": "JSONDecoder",
        "Images/DocumentDecoding.swift": "JSONDecoder",
        "Publishing/Copying/StageCopier+ArchiveReading.swift": "JSONDecoder",
        "Publishing/Referrers/ReferrerLists.swift": "JSONDecoder, JSONEncoder",
        "RegistryCleanup/Inventory/DocumentLinks.swift": "JSONDecoder",
        "RemoteCaching/Storage/RemoteCacheDirectory.swift": "FileManager",
        "LockServer/LockCall.swift": "JSONDecoder, JSONEncoder",
        "Locks/LockServer.swift": "JSONDecoder, JSONEncoder",
        "Locks/Kubernetes/ConfigMapLocks.swift": "JSONDecoder, JSONEncoder",
        "Locks/Kubernetes/ConfigMaps.swift": "JSONDecoder, JSONEncoder",
        "Kubernetes/Credentials/ClusterCredentials.swift": "Date",
        "Kubernetes/Credentials/CredentialCommand.swift": "JSONDecoder, JSONEncoder, base64, Date",
        "Kubernetes/Credentials/OIDCProvider.swift": "JSONDecoder, Date, writing a file",
        "Kubernetes/PodSecrets.swift": "JSONDecoder, JSONEncoder, base64",
        "Kubernetes/WorkloadList.swift": "JSONDecoder",
        "OIDC/BoundedJSON.swift": "JSONDecoder",
        "PeerConnections/IncompatibleHosts.swift": "JSONDecoder, JSONEncoder",
        "Registry/Refusal.swift": "JSONDecoder",
        "Registry/RegistryClient+Referrers.swift": "JSONDecoder",
        "Registry/RegistryClient+Tags.swift": "JSONDecoder",
        "Registry/SharedToken.swift": "JSONDecoder",
        "Registry/TokenService.swift": "JSONDecoder",
        "RegistryCleanup/Vendors/VendorAPI.swift": "JSONDecoder, JSONEncoder",
        "RegistryServer/Answers/AnswerDocuments.swift": "JSONEncoder",
        "RegistryServer/Contents/ManifestLinks.swift": "JSONDecoder",
    ]

    @Test func `are all in the table of Package.swift`() {
        let named = Set(ModuleTable.rows.map(\.name))
        #expect(named.count > 10, "the table was not read")
        let folders = Set((SourceTree.sources + SourceTree.tests).filter(\.isSwift).map(\.module))
        // The fuzzer is there only for those who ask for it.
        let missing = folders.subtracting(named).filter { !$0.hasPrefix("Conformance") && $0 != "Fuzzing" }.sorted()
        #expect(missing == [])
    }

    @Test func `lie in the groups, beside the executable`() throws {
        let entries = try FileManager.default.contentsOfDirectory(
            atPath: SourceTree.root.appending(path: "Sources").path)
        #expect(entries.sorted() == (Self.groups.map(\.name) + SourceFile.ungrouped).sorted())
    }

    @Test func `import only from their own group and from those below it`() {
        let groups = Self.groupsOfModules
        #expect(groups.count > 50, "the repository was not found")
        for (group, below) in Self.groups {
            for file in SourceTree.sources where file.group == group {
                let above = file.imports.filter { name in
                    groups[name].map { $0 != group && !below.contains($0) } ?? false
                }
                #expect(above == [], "\(file)")
            }
        }
    }

    @Test func `are listed group by group`() {
        let listed = ModuleTable.rows.compactMap { [groups = Self.groupsOfModules] in groups[$0.name] }
        let order = Self.groups.map(\.name) + SourceFile.ungrouped
        #expect(listed == order.flatMap { group in listed.filter { $0 == group } })
    }

    /// Imports that the groups would allow, and that would tie a module to much more than it uses.
    @Test(arguments: [
        (["StapelStages", "StapelFrontend", "GitMappings", "ImageSpecFrontend"], "DockerfileStages"),
        (["Kubernetes", "Locks"], "Registry"), (["Fetching", "BuildInputs", "Executor"], "Solver"),
        (["RegistryCleanup"], "Templates"),
    ])
    func `keep apart`(modules: [String], from other: String) {
        let files = `Code`.files(of: Set(modules))
        #expect(Set(files.map(\.module)) == Set(modules))
        #expect(files.filter { $0.imports.contains(other) }.map(\.path) == [])
    }

    @Test func `leave only flags and printing to the executable`() {
        let places = ["weft/CommandLine/", "weft/Explaining/", "weft/Printing/"]
        let others = `Code`.files(of: ["weft"]).filter { file in
            !file.imports.contains("ArgumentParser") && !places.contains(where: file.pathInGroup.hasPrefix)
        }
        #expect(others.map(\.path) == [])
    }

    /// A machine may share its module with actors or with I/O, so the module's row does not show this.
    @Test func `of machines import only values and machines`() {
        let allowed = Self.values.union(Self.machines)
        for file in `Code`.files(of: Self.machines) {
            #expect(Set(file.imports).subtracting(allowed).sorted() == [], "\(file)")
        }
    }

    @Test func `keep the solver apart from the mesh protocol and from I/O`() {
        let allowed = Self.values.union(Self.machines).union(["Synchronization", "Tasks"])
        for file in `Code`.files(of: ["Solver"]) {
            #expect(Set(file.imports).subtracting(allowed).sorted() == [], "\(file)")
        }
    }

    @Test func `import what their row says, all of it and nothing else`() {
        for row in ModuleTable.rows where !row.isTest && row.name != "CLinux" {
            let files = (SourceTree.sources + SourceTree.tests).filter { $0.module == row.name && $0.isSwift }
            for file in files {
                let undeclared = Set(file.imports).subtracting(row.uses).subtracting(Self.toolchain)
                #expect(undeclared.isEmpty, "\(file) imports \(undeclared.sorted())")
            }
            let unused = row.uses.subtracting(files.flatMap(\.imports))
            #expect(unused.isEmpty || files.isEmpty, "\(row.name) does not import \(unused.sorted())")
        }
    }

    @Test func `use only modules above them`() {
        let order = ModuleTable.rows.filter { !$0.isTest }.map(\.name)
        for row in ModuleTable.rows where !row.isTest {
            let place = order.firstIndex(of: row.name) ?? 0
            let below = row.uses.intersection(order.dropFirst(place))
            #expect(below.isEmpty, "\(row.name) uses \(below.sorted()), which come later")
        }
    }

    @Test func `of tests import what their row says`() {
        for row in ModuleTable.rows where row.isTest {
            for file in SourceTree.tests.filter({ $0.module == row.name && $0.isSwift }) {
                let undeclared = Set(file.imports).subtracting(row.uses).subtracting(Self.toolchain)
                #expect(undeclared.isEmpty, "\(file) imports \(undeclared.sorted())")
            }
        }
    }

    @Test func `keep libraries behind one door`() {
        let doors: [String: Set<String>] = [
            "CKeccak": ["Digests"], "CSHA256": ["BatchHashing"], "CTracing": ["StepCalls"],
            "COpenSSL": ["PKI", "BatchHashing", "Digests", "TLS", "TemplateRuntime"], "CArchive": ["Layers"],
            "CISAL": ["Layers"], "CNghttp2": ["HTTP2"], "CYAML": ["YAML"], "ArgumentParser": ["weft"],
            "CSQLite": ["SQLite"], "CCurl": ["HTTPClient"], "CAnsible": ["Executor"], "CDashboard": ["Dashboard"],
            "NIOCore": ["Etcd", "Transport"], "NIOHTTP1": ["Transport"], "NIOPosix": ["Etcd", "Transport"],
            "NIOHTTP2": ["Transport"],
        ]
        for file in SourceTree.sources where file.isSwift {
            for name in file.imports {
                guard let allowed = doors[name] else { continue }
                #expect(allowed.contains(file.module), "\(file) imports \(name)")
            }
        }
    }

    @Test func `use Foundation only where it is listed`() {
        let users = SourceTree.sources.filter {
            !$0.imports.filter { $0.hasPrefix("Foundation") }.isEmpty && !Self.commands.contains($0.module)
        }
        .map(\.pathInGroup)
        #expect(Set(users).subtracting(Self.foundation.keys).sorted() == [])
        #expect(Set(Self.foundation.keys).subtracting(users).sorted() == [], "listed and not used")
    }

    /// One such import links ICU into the program.
    @Test func `import no part of Foundation but FoundationEssentials`() {
        for file in SourceTree.sources where file.isSwift {
            // `import struct Foundation.Data` loads the whole module.
            let modules = file.imports.map { $0.prefix { $0 != "." } }
            let forbidden = modules.filter { $0.contains("Foundation") && $0 != "FoundationEssentials" }
            #expect(forbidden == [], "\(file)")
        }
    }

    /// Without full Foundation they are `UInt` or `UInt64`. Tests link it and get `NSNumber`, which casts to anything.
    @Test func `do not cast file attributes to Int`() {
        let casts = ["size", "systemFileNumber", "posixPermissions", "referenceCount"].map { "[.\($0)] as? Int" }
        #expect(`Code`.places(of: casts, in: SourceTree.sources) == [])
    }

    @Test func `have no type of their own name`() {
        for file in SourceTree.sources where file.isSwift {
            for (number, text) in file.code {
                let words = text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }
                for (kind, name) in zip(words, words.dropFirst()) {
                    let isType = ["struct", "class", "enum", "actor", "protocol"].contains(kind)
                    #expect(!(isType && name == file.module), "\(file):\(number): \(name)")
                }
            }
        }
    }
}

// Builds the layer of a Stapel stage.
import Fetching
import Reports
import Sandbox
import Stages
import Tasks

/// `StapelStep` builds one Stapel stage. It writes git files and imports without a container, and then runs the stage's
/// commands in one.
struct StapelStep {
    /// At most this many source images are fetched at once.
    private static let importFetchesMax = 4

    let runner: NodeRunner
    let order: ExecRequest
    let place: StagePlace
    let report: @Sendable (BuildEvent) -> Void

    func run(_ work: StapelWork, on lower: [String]) async throws {
        // Files are written with the owners that they have on disk, so not through the mount that a step's users see.
        if !work.emptied.isEmpty || !work.git.isEmpty || !work.imports.isEmpty {
            try await place.withRoot(on: lower) { merged in
                let root = try RootDirectory(path: merged)
                for path in work.emptied { try root.removeContent(at: path) }
                for files in work.git { try await write(files, to: root) }
                if !work.imports.isEmpty { try await importFiles(work.imports, into: merged) }
            }
        }
        guard let commands = work.commands else { return }
        let interpreter =
            switch commands.language {
            case .ansible: try await AnsibleRunner.interpreter(for: commands, place)
            case .bash: try StaticBash.interpreter(for: commands, on: order.programPlatform, place)
            }
        defer { withExtendedLifetime(interpreter) {} }
        let process = commands.process(arguments: interpreter.arguments, overrides: interpreter.environment)
        guard commands.language == .ansible else {
            return try await RunStep(runner: runner, work: process, order: order, place: place, report: report)
                .run(on: lower, adding: interpreter.mounts)
        }
        try await place.withRoot(on: lower) { try AnsibleRunner.requireShell(in: $0) }
        try await AnsibleFailure.explaining(report) { report in
            try await RunStep(runner: runner, work: process, order: order, place: place, report: report)
                .run(on: lower, adding: interpreter.mounts)
        }
    }

    /// - Parameter merged: the stage's root, with the owners that files have on disk.
    private func importFiles(_ imports: [ImportedFiles], into merged: String) async throws {
        // Consecutive imports from one source share its mount, and their order is kept.
        var runs: [[ImportedFiles]] = []
        for item in imports {
            if runs.last?.last?.source == item.source { runs[runs.count - 1].append(item) } else { runs.append([item]) }
        }
        let layers = try await mapBounded(runs, atOnce: Self.importFetchesMax) { run in
            guard let content = order.sources[run[0].source] else {
                throw BuildingError("stage \(order.title) depends on a stage that was not built")
            }
            return try await runner.fetcher.layers(of: content, report: report).diffIDs
        }
        let target = try RootDirectory(path: merged)
        for (run, layers) in zip(runs, layers) {
            try await runner.withImage(layers) { root in
                for item in run {
                    try ImportTree(item.selection, in: root)
                        .copy(to: item.to, in: target, owner: item.owner, group: item.group)
                }
            }
        }
    }

    private func write(_ files: GitFiles, to root: RootDirectory) async throws {
        var request = GitFileWriter.Request(directory: files.directory)
        request.removed = files.removed
        request.owner = files.owner
        request.group = files.group
        request.isSingleFile = files.isSingleFile
        request.isPatch = files.isPatch
        request.edited = Set(files.edited)
        if let key = files.context {
            request.source = try runner.root(of: key, order, place)
        }
        try GitFileWriter.apply(request, to: root) { try Task.checkCancellation() }
    }
}

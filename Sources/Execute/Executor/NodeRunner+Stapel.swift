// A Stapel stage: files are written without a container, then its commands run in one.
import Fetching
import Reports
import Sandbox
import Stages

extension NodeRunner {
    func stapel(
        _ work: StapelWork, _ order: ExecRequest, on lower: [String], _ place: StagePlace,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        // Files are written with the owners that they have on disk, so not through the mount that a step's users see.
        if !work.emptied.isEmpty || !work.git.isEmpty || !work.imports.isEmpty {
            try await place.withRoot(on: lower) { merged in
                let root = try RootDirectory(path: merged)
                for path in work.emptied { try root.removeContent(at: path) }
                for files in work.git { try await write(files, to: root, order, place) }
                if !work.imports.isEmpty { try await importFiles(work.imports, order, merged, place, report: report) }
            }
        }
        guard let commands = work.commands else { return }
        let interpreter =
            switch commands.language {
            case .ansible: try await ansibleProcess(commands, place)
            case .bash: try StaticBash.interpreter(for: commands, on: order.programPlatform, place)
            }
        defer { withExtendedLifetime(interpreter) {} }
        let process = commands.process(arguments: interpreter.arguments, overrides: interpreter.environment)
        guard commands.language == .ansible else {
            return try await run(process, order, on: lower, place, adding: interpreter.mounts, report: report)
        }
        try await place.withRoot(on: lower) { try requireShellForAnsible(in: $0) }
        try await AnsibleFailure.explaining(report) { report in
            try await run(process, order, on: lower, place, adding: interpreter.mounts, report: report)
        }
    }

    private func write(_ files: GitFiles, to root: RootDirectory, _ order: ExecRequest, _ place: StagePlace) async throws
    {
        var request = GitFileWriter.Request(directory: files.directory)
        (request.removed, request.owner, request.group) = (files.removed, files.owner, files.group)
        (request.isSingleFile, request.isPatch) = (files.isSingleFile, files.isPatch)
        request.edited = Set(files.edited)
        if let key = files.context {
            request.source = try self.root(of: key, order, place)
        }
        try GitFileWriter.apply(request, to: root) { try Task.checkCancellation() }
    }
}

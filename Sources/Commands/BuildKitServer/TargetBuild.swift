// Builds the target of one `Control.Solve`, writes its outputs, and serves the builds that link to it.
import BuildDriver
import DockerBuilds
import DockerFlags
import DockerOutputs
import GRPC
import Publishing
import Reports
import Tasks

struct TargetBuild: Sendable {
    let solve: ControlSolve
    let caller: SessionCaller
    let outputs: OutputPlan
    let environment: BuildEnvironment
    let image: SharedResult
    let progress: ProgressStream
    /// The failure with which the client's calls have ended, if any.
    let returned: SharedAnswer<GRPCStatus?>

    /// The outputs are written while the build still holds its layers on the nodes.
    ///
    /// - Parameter didSucceed: is called before the wait for builds that link to this one.
    func run(_ request: FrontendRequest, didSucceed: () -> Void) async throws -> [String: String] {
        var wanted = request.build
        wanted.caches = try RemoteCacheOptions(clientImports: solve.caches.imports, exports: solve.caches.exports)
        wanted.scanner = outputs.scanner
        wanted.hasNetworkEntitlement = solve.allowsHostNetwork
        let build = DockerBuild(
            wanted, namedBy: outputs, for: caller, facts: caller.facts, environment: environment)
        if let call = request.call {
            let answer = try await build.answer(call)
            try await image.offer(.answered(call, answer)) {}
            if let failure = try await returned.value() { throw failure }
            return answer.metadata
        }
        let response: [String: String] = try await build.run(pushingTo: outputs.pushRepositories) {
            images, date, export in
            let facts = caller.facts.finished
            try await image.offer(
                .built(images, facts, needsFetch: images.contains(where: export.hasLayersOfRemoteCache))
            ) {
                try await export.fetchBuiltLayers(of: images)
            }
            // bake returns a failure for this target when another one fails.
            if let failure = try await returned.value() { throw failure }
            if outputs.isEmpty { return [:] }
            return try await progress.showing(outputs.title) {
                let written = try await outputs.write(
                    OutputSource(images, sourceDate: date, facts: facts), through: export,
                    threads: environment.host.threads)
                for line in written.summary { progress.log(line, in: outputs.title) }
                return written.response
            }
        }
        didSucceed()
        try await serveDependents(of: wanted)
        return response
    }

    /// Builds the image again, from the cache and without outputs, whenever a build that links to it misses a layer or
    /// the files of a cache mount.
    private func serveDependents(of request: DockerBuildRequest) async throws {
        var request = request
        request.noCache = false
        request.noCacheFilter = []
        request.caches = try RemoteCacheOptions(clientImports: solve.caches.imports, exports: [])
        let build = DockerBuild(request, namedBy: outputs, for: caller, facts: caller.facts, environment: environment)
        while try await image.waitForCheckRequest() {
            try await build.run(pushingTo: []) { images, _, export in
                try image.requireWrites()
                try await export.fetchBuiltLayers(of: images)
                try await image.offer(.built(images, caller.facts.finished)) {
                    try await export.fetchBuiltLayers(of: images)
                }
            }
        }
    }
}

extension CallAnswer {
    var metadata: [String: String] {
        [
            "result.json": json, "result.txt": lines.map { $0 + "\n" }.joined(),
            "result.statuscode": hasFindings ? "1" : "0",
            "version": "1.0.0",
        ]
    }
}

// The build platform, and the check that some host runs the programs of each platform (Platforms.md).
import CommandSupport
import DockerfileFrontend
import Images
import Linux
import Projects
import Reports
import Sandbox
import Scheduling
import Solver
import Stages
import StapelStages

extension BuildBackend {
    /// `BUILDPLATFORM`: the client's if a host that shares the work runs that natively, or else that of most such hosts.
    var buildPlatform: Platform {
        let own = BuildHost.platform
        let hosts = nodes.first.filter(\.capacity.sharesWork).map(\.assumedPlatforms)
        guard !hosts.contains(where: { $0.mode(for: own) == .native }) else { return own }
        let counts = Dictionary(grouping: hosts, by: \.host).mapValues(\.count)
        return counts.min { ($1.value, $0.key) < ($0.value, $1.key) }?.key ?? own
    }
}

extension NodeArrival {
    fileprivate var assumedPlatforms: PlatformSupport { platforms ?? PlatformSupport(host: BuildHost.platform) }
}

extension BuildSession {
    private typealias Program = (platform: Platform, place: String)

    /// Throws when a stage that has to be built runs a program that no host can. Cache hits need no emulator, so where the
    /// project has such a program a dry run decides.
    func requireHosts(for reading: Reading, on backend: BuildBackend) async throws {
        let hosts = backend.nodes.first.filter(\.takesWork).map(\.assumedPlatforms)
        guard !hosts.isEmpty else { return }
        // A Docker build's frontend refuses the programs of other systems, with better advice.
        func lacksHost(_ platform: Platform) -> Bool {
            (opened.project.hasRepo || platform.os == "linux") && hosts.allSatisfy { $0.mode(for: platform) == nil }
        }
        let candidates = reading.images.enumerated().filter { number, request in
            lacksHost(request.target.platform) || reading.sources.dockerfiles.namesPlatforms(image: number)
        }
        guard !candidates.isEmpty else { return }
        let platforms = reading.images.platforms(builtOn: backend.buildPlatform)
        let source = try reading.sources.dockerfileFrontend(platforms: platforms)
        var suspects: [(number: Int, program: Program)] = []
        for (number, request) in candidates {
            // What is wrong with a Dockerfile is for the build to report.
            let programs = request.stapelPrograms ?? (try? source.runs(image: number)) ?? []
            if let program = programs.first(where: { lacksHost($0.platform) }) { suspects.append((number, program)) }
        }
        guard !suspects.isEmpty else { return }
        let plan = try await dryRun(reading, on: backend)
        guard plan.failure == nil else { return }
        for (number, suspect) in suspects {
            let solved = plan.images[number]
            let built = zip(solved.stages, solved.fates).filter(\.1.isBuilt).compactMap { stage, _ in
                stage.programPlatform.map { Program($0, stage.title.place) }
            }
            // An image without stages waits for one that is built first.
            guard let program = solved.stages.isEmpty ? suspect : built.first(where: { lacksHost($0.platform) })
            else { continue }
            let problem =
                "\(program.place): \(reading.images[number].target.subject) runs a program for "
                + "\(program.platform), but \(Self.advice(for: program.platform, backend))"
            guard let wait = backend.nodes.workerWait else { throw UsageError(problem) }
            return environment.report(.warning("\(wait): \(problem)"))
        }
    }

    private static func advice(for platform: Platform, _ backend: BuildBackend) -> String {
        if !backend.nodes.hasOthers, let problem = HostPlatforms.problem(running: platform) {
            return problem.description
        }
        return "no host that accepts work runs or may emulate that platform: "
            + BuildMachine.nodeAdvice(for: platform.description)
    }
}

extension ImageRequest {
    /// Nil for a Dockerfile image.
    fileprivate var stapelPrograms: [(platform: Platform, place: String)]? {
        image.stapel.map { stapel in
            UserStage.allCases.allSatisfy { stapel.commands(of: $0).isEmpty }
                ? [] : [(target.platform, stapel.location.description)]
        }
    }
}

// One build from opened project to outcome: the same for `build`, `run` and `export`.
import BlobStore
import CommandSupport
import Digests
import DockerfileFrontend
import Executor
import Fetching
import FoundationEssentials
import Git
import ImageSpecFrontend
package import Images
package import ProjectLoading
import Projects
import Publishing
import Reports
import Sandbox
import Scheduling
package import Solver
import Stages
import Tasks

package struct BuildSession {
    package private(set) var opened: OpenedProject
    package let environment: BuildEnvironment
    package let flags: BuildOptions
    /// Whether each built stage is built a second time, to compare the files.
    let verifies: Bool
    /// The one platform to build; nil for all of the images' platforms.
    private let onlyPlatform: Platform?

    /// The selected images and their inputs, as read before anything is built.
    package struct Reading: Sendable {
        package let images: [ImageRequest]
        let sources: ImageSources
        let specs: ImageSpecs
        fileprivate let sets: [[PlannedImage]]

        fileprivate func refuseWhatNeedsRegistry() throws {
            try images.refuseImageDigests()
            try specs.refuseAnnotations()
        }
    }

    package init(
        opened: OpenedProject, environment: BuildEnvironment, flags: BuildOptions, verifies: Bool = false,
        only platform: Platform? = nil
    ) {
        self.opened = opened
        self.environment = environment
        self.flags = flags
        self.verifies = verifies
        onlyPlatform = platform
    }

    /// Builds the images that `patterns` select and everything that they need.
    package func build(_ patterns: [String], delivering deliver: BuildDelivery) async throws -> BuildOutcome {
        if !environment.repos.isLocal { try waitOutOutages(of: environment.repos.repository()) }
        return try await withVersion(for: patterns).run(patterns, deliver)
    }

    /// Returns the session for the project as the version of werf that applies to it reads it.
    private func withVersion(for patterns: [String]) async throws -> BuildSession {
        var session = self
        session.opened = try await VersionChoice(opened: opened, environment: environment)
            .project(for: patterns, finalOnly: flags.finalImagesOnly)
        return session
    }

    private func run(_ patterns: [String], _ deliver: BuildDelivery) async throws -> BuildOutcome {
        let reading = try read(patterns)
        if environment.repos.isLocal { try reading.refuseWhatNeedsRegistry() }
        try reading.sources.check()
        try flags.introspection.check(reading.images.map(\.image))
        if let meta = environment.repos.others.meta { try waitOutOutages(of: meta) }
        let sshWarnings = flags.checkBuiltImages ? [] : reading.sources.prepareSSH()
        if opened.project.hasRepo { environment.report(.planned(sets: reading.sets, limit: flags.hostLimit)) }
        for warning in reading.sources.dockerfiles.warnings + sshWarnings + reading.specs.warnings {
            environment.report(.warning(warning))
        }
        for name in patterns where flags.finalImagesOnly && opened.project.image(named: name)?.final == false {
            guard !reading.images.contains(where: { $0.image.name == name }) else { continue }
            environment.report(
                .warning("the image \(name) is skipped, as it is not final: use weft build --final-images-only=false"))
        }
        let mode: BuildRequest.Mode = flags.checkBuiltImages ? .check : .build
        let outcome = try await withBackend(reading, mode) { try await build(reading, mode, on: $0, deliver) }
        await environment.repos.fillCaches(until: environment.signals)
        return outcome
    }

    /// `SOURCE_DATE_EPOCH` of those of the named images that have one.
    package func sourceDates(of names: [String]) throws -> [String: Int64] {
        try opened.reading {
            let images = try opened.requests(opened.project.select(names, finalOnly: false).needed, only: onlyPlatform)
            let sources = try ImageSources(images.map(\.image), of: opened, environment)
            let source = try sources.dockerfileFrontend(platforms: images.platforms(builtOn: HostPlatforms.host))
            var dates: [String: Int64] = [:]
            for (number, image) in images.map(\.image).enumerated() where image.dockerfile != nil {
                if names.contains(image.name) { dates[image.name] = try source.sourceDate(image: number) }
            }
            return dates
        }
    }

    /// Requests to the registry of a repo that is written to are retried until --publish-timeout.
    package func waitOutOutages(of repository: RepositoryName) throws {
        RegistryImages(client: environment.client, repository: repository, store: environment.store)
            .waitOutOutages(upTo: try flags.publishPatience())
    }

    /// A dry run of the same machine on the same repos and nodes.
    package func plan(_ patterns: [String], expandsAll: Bool) async throws -> (Reading, BuildOutcome) {
        try await withVersion(for: patterns).dryRun(patterns, expandsAll: expandsAll)
    }

    private func dryRun(_ patterns: [String], expandsAll: Bool) async throws -> (Reading, BuildOutcome) {
        let reading = try read(patterns)
        let mode = BuildRequest.Mode.plan(expandsAll: expandsAll)
        let outcome = try await withBackend(reading, mode) { backend in
            let plan = try coordinator(reading, mode, on: backend, durations: [], report: environment.report)
            if !opened.project.hasRepo { environment.signals.call { plan.stop(.user) } }
            return await backend.run(plan, mode)
        }
        return (reading, outcome)
    }

    private func read(_ patterns: [String]) throws -> Reading {
        let reading = try opened.reading {
            let selection = try opened.project.select(patterns, finalOnly: flags.finalImagesOnly)
            let images = try opened.requests(selection.needed, only: onlyPlatform)
            let sources = try ImageSources(images.map(\.image), of: opened, environment, noCache: flags.noCache)
            let source = try sources.dockerfileFrontend(platforms: images.platforms(builtOn: HostPlatforms.host))
            let sets = BuildPlan(opened.project, images, source).sets(selection.needed)
            // While git looks for changes on one core, digests are computed on another.
            for (number, request) in images.enumerated() where request.target.configType == .dockerfile {
                guard request.target.needs.isEmpty else { continue }
                guard opened.git?.changes.isLooking == true else { break }
                source.nameAhead(image: number)
            }
            let specs = try ImageSpecs(of: images.map(\.image), project: opened.project.name)
            return Reading(images: images, sources: sources, specs: specs, sets: sets)
        }
        try opened.git?.changes.settle()
        return reading
    }

    private func build(
        _ reading: Reading, _ mode: BuildRequest.Mode, on backend: BuildBackend, _ deliver: BuildDelivery
    ) async throws -> BuildOutcome {
        if mode == .build { try await requireHosts(for: reading, on: backend) }
        let withheld = mode == .build ? WithheldAgent(reading.sources, on: backend) : nil
        for warning in withheld?.warnings ?? [] { environment.report(.warning(warning)) }
        let learned = LearnedDurations(
            in: environment.store, project: opened.project.name, report: environment.report)
        let terminal =
            flags.introspection.isWanted ? UserTerminal(keepsGoing: flags.keepGoing, report: environment.report) : nil
        let coordinator = try coordinator(
            reading, mode, on: backend, durations: learned.read(), terminal: terminal, report: environment.report,
            deliver)
        environment.signals.call {
            coordinator.stop(.user)
            terminal?.hangUp()
        }
        var outcome = await backend.run(coordinator, mode)
        outcome.addIgnoredSourceHint(reading.sources.inputs)
        withheld?.explain(&outcome)
        if backend.isVerified, outcome.failure == nil {
            outcome.verification = await backend.verify(coordinator, in: environment)
        }
        if mode == .build { await backend.caches.finish(outcome) }
        if mode == .build { InputHistory(opened: opened, environment: environment).remember(outcome, reading.images) }
        learned.add(outcome.durations)
        if let terminal {
            await flags.introspection.conclude(&outcome, coordinator, terminal, backend.fetcher, environment)
        }
        // A build may succeed although it met broken stages.
        _ = try await outcome.failure == nil ? backend.repo?.rejectNoted() : backend.repo?.rejectBroken()
        return outcome
    }

    /// Throws where a stage that has to be built can run on no host.
    private func requireHosts(for reading: Reading, on backend: BuildBackend) async throws {
        if let obstacle = environment.obstacle {
            let settings = wiring(reading, backend).stapelSettings(.build, [])
            try await HostPathCheck(project: opened.project, settings: settings, obstacle: obstacle)
                .check(reading.images) { try await dryRun(reading, on: backend) }
        }
        try await PlatformCheck(project: opened.project, backend: backend, report: environment.report)
            .check(reading) { try await dryRun(reading, on: backend) }
    }

    /// Reports nothing, and leaves the nodes' changes for the build that follows.
    private func dryRun(_ reading: Reading, on backend: BuildBackend) async throws -> BuildOutcome {
        var backend = backend
        backend.nodes = Coordinator.Nodes(backend.nodes.first)
        let plan = try coordinator(reading, .plan(expandsAll: false), on: backend, durations: [], report: { _ in })
        environment.signals.call { plan.stop(.user) }
        return await plan.run()
    }

    private func wiring(_ reading: Reading, _ backend: BuildBackend) -> FrontendWiring {
        FrontendWiring(
            opened: opened, environment: environment, reading: reading, backend: backend, noCache: flags.noCache)
    }

    private func coordinator(
        _ reading: Reading, _ mode: BuildRequest.Mode, on backend: BuildBackend, durations: [UInt8],
        terminal: UserTerminal? = nil, report: @escaping @Sendable (BuildEvent) -> Void,
        _ deliver: BuildDelivery = .nothing
    ) throws -> Coordinator {
        var request = BuildRequest(
            targets: reading.images.map(\.target), mode: mode, tasksLimit: flags.nodeLimit, keepsGoing: flags.keepGoing,
            runsAhead: backend.nodes.expectsOthers, durations: durations,
            retries: mode.isPlan ? 0 : BuildRequest.retriesMax, repo: environment.repos.name(of: opened.project),
            beganAt: Clock.milliseconds())
        backend.complete(&request)
        let start = ContinuousClock.now
        var world = Coordinator.World(
            frontend: try wiring(reading, backend).frontend(mode),
            destination: deliver.destination(on: backend, store: environment.store), nodes: backend.nodes,
            report: report, now: { Scheduler.Moment(nanoseconds: start.duration(to: .now).nanoseconds) })
        request.introspection = flags.introspection.onError
        request.mountReset = flags.mountReset
        request.bakeID = flags.bakeID
        world.terminal = terminal
        backend.complete(&world)
        return Coordinator(request, world: world, isVerified: backend.isVerified)
    }
}

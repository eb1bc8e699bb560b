// Answers the frontend of one Docker build: fetches named contexts at their first use, and passes warnings on.

import BuildDriver
import BuildInputs
import DockerFlags
import DockerOutputs
import DockerfileFrontend
import DockerfileStages
import GoCompat
import Images
import Reports
import Stages
import Synchronization
import Tasks

final class BuildContexts: DockerBuildInputs {
    let hasMaximalProvenance: Bool
    private let request: DockerBuildRequest
    private let main: DirectorySpec?
    private let fetcher: ContextFetcher
    private let images: ContextImages
    private let log: @Sendable (BuildEvent) -> Void
    private let onChange: @Sendable (String) -> Void
    private let flights = SingleFlight<String>()
    private let directories = Mutex<[String: DirectorySpec]>([:])
    private let reported = Mutex<Set<CheckFinding>>([])

    /// - Parameter main: nil for a remote caller's directory.
    init(
        _ request: DockerBuildRequest, main: DirectorySpec?, fetcher: ContextFetcher, images: ContextImages,
        hasMaximalProvenance: Bool, report: @escaping @Sendable (BuildEvent) -> Void,
        onChange: @escaping @Sendable (String) -> Void
    ) {
        self.request = request
        self.main = main
        self.fetcher = fetcher
        self.images = images
        self.hasMaximalProvenance = hasMaximalProvenance
        log = report
        self.onChange = onChange
    }

    func image(ofContext name: String, for platform: Platform, target: Platform) async throws -> BaseImage {
        try await images.image(ofContext: name, for: platform, target: target)
    }

    func directory(ofContext name: String) async throws -> DirectorySpec? {
        guard case .files(let address)? = request.namedContexts[name] else { return nil }
        return try await flights.run(name) {
            if let known = directories.withLock({ $0[name] }) { return known }
            var spec = try await DockerSources.context(name, at: address, from: fetcher)
            spec?.onChange = onChange
            directories.withLock { [spec] in $0[name] = spec }
            return spec
        }
    }

    func ignorePatterns() async throws -> IgnorePatterns {
        if let main { return main.ignore }
        return try await images.caller?.ignorePatterns() ?? IgnorePatterns()
    }

    var hasNetworkEntitlement: Bool { request.hasNetworkEntitlement }

    func note(_ material: BuildMaterial, target: Platform) { images.facts.note([material], target: target) }

    func note(_ steps: LoweredImage, parameters: TargetParameters?, target: Platform) {
        images.facts.note(BuildFacts.Definition(steps, parameters: parameters), target: target)
    }

    func report(_ findings: [CheckFinding]) {
        let new = reported.withLock { reported in findings.filter { reported.insert($0).inserted } }
        if let caller = images.caller { return caller.report(new) }
        for finding in new { log(.warning(finding.description)) }
    }

    func report(_ event: BuildEvent) { log(event) }
}

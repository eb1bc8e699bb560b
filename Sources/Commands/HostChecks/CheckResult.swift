// The result of one check of `weft doctor`; its fields are those of the JSON output.
import Linux

package struct CheckResult: Encodable, Equatable, Sendable {
    package enum Status: String, Encodable, Sendable {
        case ok
        /// Builds work without it, with less isolation or fewer features.
        case warning
        case failed
        /// It depends on a check that failed.
        case skipped
    }

    package let name: String
    package let status: Status
    /// What was found.
    package let detail: String
    /// What to do, as an imperative in lower case; only for warnings and failures.
    package let fix: String?
    /// The part of the path to a registry that failed.
    package var step: String?

    static func ok(_ name: String, _ detail: String) -> CheckResult {
        CheckResult(name: name, status: .ok, detail: detail, fix: nil)
    }

    static func warning(_ name: String, _ detail: String, fix: String) -> CheckResult {
        problem(name, detail, fix: fix, isFatal: false)
    }

    static func failed(_ name: String, _ detail: String, fix: String) -> CheckResult {
        problem(name, detail, fix: fix, isFatal: true)
    }

    static func problem(_ name: String, _ detail: String, fix: String, isFatal: Bool) -> CheckResult {
        CheckResult(name: name, status: isFatal ? .failed : .warning, detail: detail, fix: fix)
    }

    static func problem(_ name: String, _ problem: HostProblem, isFatal: Bool = true) -> CheckResult {
        .problem(name, problem.cause, fix: problem.cure, isFatal: isFatal)
    }

    static func skipped(_ name: String, needs other: String) -> CheckResult {
        CheckResult(name: name, status: .skipped, detail: "needs \(other)", fix: nil)
    }
}

package struct HostReport: Encodable, Sendable {
    /// False if any check failed.
    package let ok: Bool
    /// What every build needs.
    package let build: [CheckResult]
    /// What a node needs besides.
    package let node: [CheckResult]
    /// For each registry that was named, this host first and then each node.
    package let registries: [RegistryPath]

    package var results: [CheckResult] { build + node + registries.flatMap(\.checks) }

    init(build: [CheckResult], node: [CheckResult], registries: [RegistryPath] = []) {
        ok = !(build + node + registries.flatMap(\.checks)).contains { $0.status == .failed }
        self.registries = registries
        self.build = build
        self.node = node
    }
}

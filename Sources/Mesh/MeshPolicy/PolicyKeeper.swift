// Holds a running node's copy of the mesh's policy, and puts each newer one in force.
package import Logging
package import PKI
package import Settings
import Synchronization

package final class PolicyKeeper: Sendable {
    /// Prepares a part of the node for settings that are about to be in force, and returns what it can't do.
    package typealias Follower = @Sendable (NodeSettings) -> [any Error]

    let config: NodeSettings
    private let authority: AuthorityCertificate
    private let logger: Logger
    private let state: Mutex<NodePolicy>
    /// Held throughout a change, so that builds do not wait for the disk.
    private let followers = Mutex<[Follower]>([])
    private let listeners = Mutex<[@Sendable () -> Void]>([])

    package init(_ config: NodeSettings, _ authority: AuthorityCertificate, _ logger: Logger) {
        self.config = config
        self.authority = authority
        self.logger = logger
        var policy = NodePolicy(stored: config, authority)
        policy.save()
        state = Mutex(policy)
        log(policy)
    }

    package var settings: NodeSettings { state.withLock { $0.settings } }
    package var signed: SignedPolicy? { state.withLock { $0.signed } }
    package var problemCount: Int { rechecked().problems.count }

    /// Whether the mesh's policy replaces the keys of the config.
    package var isApplied: Bool { state.withLock { $0.applied != nil } }
    /// Whether the node takes no work for lack of a policy.
    package var isClosed: Bool { settings.classes.map(\.name) == Policy.closed.classes.map(\.name) }

    @Sendable package func buildClass(_ name: String) -> BuildClass? {
        state.withLock { $0.settings.buildClass(name) }
    }

    /// Calls `follower` now and before each change. It throws only what is wrong with the node's own config: a node has to
    /// start with any policy, or it could not receive the next.
    package func follow(_ follower: @escaping Follower) throws {
        let errors = followers.withLock { followers in
            followers.append(follower)
            return follower(settings)
        }
        if let error = errors.first, !isApplied { throw error }
        let problems = errors.map { "\($0)" }
        state.withLock { $0.otherProblems += problems }
        problems.forEach(warn)
    }

    /// Runs `body` while no change is under way.
    package func whileUnchanged(_ body: (NodeSettings) throws -> Void) rethrows {
        try followers.withLock { _ in try body(settings) }
    }

    /// Calls `listener` after each change.
    package func listen(_ listener: @escaping @Sendable () -> Void) { listeners.withLock { $0.append(listener) } }

    /// Ignores a text that the authority has not signed, and a policy that is not newer. Blocks on the disk.
    func take(_ text: String) {
        guard let next = SignedPolicy(text, by: authority) else { return }
        let isNew = followers.withLock { followers in
            if let signed, signed.version >= next.version { return false }
            var policy = NodePolicy(config, next)
            policy.save()
            for follower in followers { policy.otherProblems += follower(policy.settings).map { "\($0)" } }
            state.withLock { [policy] in $0 = policy }
            log(policy)
            return true
        }
        if isNew { for listener in listeners.withLock({ $0 }) { listener() } }
    }

    func status(checking draft: PolicyDraft?) -> PolicyStatus {
        let policy = rechecked()
        return PolicyStatus(
            signed: policy.signed?.text, mode: config.policyMode, text: PolicyText.of(policy.applied ?? config.policy),
            acceptsLogins: policy.settings.login != nil, problems: policy.problems,
            objection: draft.flatMap { NodePolicy.objection(of: config, to: $0.yaml, at: $0.source)?.description })
    }

    /// Logins read the policy's files anew, so a missing one stops being a problem when it is added. This reads the disk only
    /// while there is an objection.
    private func rechecked() -> NodePolicy {
        let policy = state.withLock { $0 }
        guard policy.lastObjection != nil, let signed = policy.signed, let yaml = signed.yaml else { return policy }
        let objection = NodePolicy.objection(of: config, to: yaml, at: signed.source)?.description
        return state.withLock {
            if $0.signed?.version == signed.version { $0.lastObjection = objection }
            return $0
        }
    }

    private func log(_ policy: NodePolicy) {
        if let signed = policy.signed {
            logger.notice(
                policy.applied == nil
                    ? "`classes` and `login` of the config are in force"
                    : "the mesh's policy is in force, in place of `classes` and `login` of the config",
                metadata: ["number": "\(signed.version.number)", "source": "\(signed.source)"])
        }
        policy.problems.forEach(warn)
    }

    private func warn(_ problem: String) {
        logger.warning("the node cannot enforce a policy fully", metadata: ["reason": "\(problem)"])
    }
}

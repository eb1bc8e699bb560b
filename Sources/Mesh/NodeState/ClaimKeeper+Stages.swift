// Runs a step under its claim, and tells its client while another build holds the claim.
package import Claims
package import MeshProtocol
import Scheduling

extension ClaimKeeper {
    /// As `once`. A step that waits counts as begun: no other node would have its result sooner.
    package func outcome(
        of want: ClaimWant, _ voice: StageLogBroadcaster, waits: (String?) -> Void,
        take: (String) async throws -> StageOutcome?, build: () async -> StageOutcome
    ) async throws -> StageOutcome {
        try await once(want) { holder in
            voice.begin()
            waits(holder)
        } take: {
            try await take($0)
        } build: {
            let outcome = await build()
            return if case .made = outcome { (outcome, true) } else { (outcome, false) }
        } follows: {
            voice.setWait(.otherBuild)
        } isMoved: {
            if case .recalled = $0 { true } else { false }
        }
    }
}

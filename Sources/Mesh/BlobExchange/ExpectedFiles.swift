// Lets builds that bring the same files to a node at once wait for the first of them (MeshInternals.md#data-transfer).

import BlobStore
import Digests
import Synchronization

/// A wait only saves a transfer. A build whose wait has timed out sends the files itself.
final class ExpectedFiles: Sendable {
    /// A view tells which files have arrived for its senders. They wait only for each other.
    struct View: Sendable {
        let name: String
        let missing: @Sendable ([BlobDigest]) -> [BlobDigest]
    }

    private struct Claim {
        let view: String
        let sender: String
        let files: [BlobDigest]
        let deadline: ContinuousClock.Instant
    }

    private static let claimsMax = 32
    private static let pollInterval = Duration.milliseconds(10)

    private let stallTimeout: Duration
    private let timeout: Duration
    /// The oldest first.
    private let claims = Mutex<[Claim]>([])

    /// - Parameters:
    ///   - stallTimeout: for the next file of a claim.
    ///   - timeout: for all its files, so that a slow client does not hold up a fast one.
    init(stallTimeout: Duration = .seconds(2), timeout: Duration = .seconds(10)) {
        self.stallTimeout = stallTimeout
        self.timeout = timeout
    }

    /// Gives the files that `sender` has to bring. It first waits for another sender that is bringing most of them.
    func claim(_ missing: [BlobDigest], for sender: String, in view: View) async -> [BlobDigest] {
        let wanted = Set(missing)
        let awaited = claims.withLock { claims -> Claim? in
            claims.removeAll { $0.deadline <= .now }
            for claim in claims.reversed() where claim.view == view.name && claim.sender != sender {
                let shared = claim.files.filter(wanted.contains)
                guard shared.count * 2 > wanted.count else { continue }
                return Claim(view: claim.view, sender: claim.sender, files: shared, deadline: claim.deadline)
            }
            add(missing, of: sender, in: view, to: &claims)
            return nil
        }
        guard let awaited else { return missing }
        try? await wait(for: awaited, in: view)
        let rest = view.missing(missing)
        if !rest.isEmpty { claims.withLock { add(rest, of: sender, in: view, to: &$0) } }
        return rest
    }

    private func add(_ files: [BlobDigest], of sender: String, in view: View, to claims: inout [Claim]) {
        claims =
            claims.suffix(Self.claimsMax - 1) + [
                Claim(view: view.name, sender: sender, files: files, deadline: .now + timeout)
            ]
    }

    /// Files mostly arrive in the claim's order, so a poll checks only the first missing one.
    private func wait(for claim: Claim, in view: View) async throws {
        var missing = claim.files[...]
        while !missing.isEmpty, .now < claim.deadline {
            let count = missing.count
            let end = min(.now + stallTimeout, claim.deadline)
            while !missing.isEmpty, .now < end {
                try await Task.sleep(for: Self.pollInterval)
                missing = missing.drop { view.missing([$0]).isEmpty }
            }
            missing = view.missing(Array(missing))[...]
            if missing.count == count { return }
        }
    }
}

extension ExpectedFiles.View {
    init(of blobs: BlobDirectory) { self.init(name: "") { blobs.missing(of: $0) } }
}

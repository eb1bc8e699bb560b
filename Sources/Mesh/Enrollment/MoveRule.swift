// Which node gets a certificate for another IP address: a pure rule, so that nobody takes another's name or address.
import Gossip
package import PKI
import Transport

struct MoveRule {
    struct Member {
        let name: String
        /// Of its peer address.
        let host: HostAddress?
        let state: Swim.State
        let isVoter: Bool
    }

    let members: [Member]
    /// Names that keep their address besides the voters: the first node, and those that may become voters.
    let fixed: Set<String>
    let denied: DenyList
    /// Unix seconds.
    let now: Int64

    /// - Parameters:
    ///   - old: the certificate whose key has signed the request.
    ///   - isEnrolled: whether it stems from the last join under its name.
    ///   - caller: the source address of the request.
    func subject(
        _ wanted: CertificateSubject, after old: CertifiedPeer, isEnrolled: Bool, from caller: HostAddress?
    ) throws -> CertificateSubject {
        let name = old.name
        if let reason = denied.isDenied(old) { throw JoinRejection(.denied, "`\(name)` is revoked: \(reason)") }
        guard old.validity(at: now) == .valid else {
            throw JoinRejection(.certificateExpired, "the certificate of `\(name)` is not valid now")
        }
        guard isEnrolled else {
            throw JoinRejection(.role, "`\(name)` did not join with a token, or has been replaced or forgotten")
        }
        guard !fixed.contains(name), !members.contains(where: { $0.name == name && $0.isVoter }) else {
            throw JoinRejection(.role, "`\(name)` is or may become a voter, which keeps its address")
        }
        guard let caller, case .ip = caller, !caller.isLoopback,
            wanted == (try CertificateSubject(name: name, role: .node, classes: old.classes, addresses: [caller]))
        else {
            throw JoinRejection(.name, "only the address can change, and only to the one that the request comes from")
        }
        for member in members {
            // A copy of a running node's directory must not take its place.
            if member.name == name, member.state.isPresent, member.host != caller {
                throw JoinRejection(.name, "`\(name)` still runs at another address", isTransient: true)
            }
            if member.name != name, member.host == caller, member.state.isPresent || member.isVoter {
                throw JoinRejection(.name, "the node `\(member.name)` has the address \(caller)", isTransient: true)
            }
        }
        return wanted
    }
}

extension HostAddress {
    /// A listener on both IP versions sees an IPv4 caller as a mapped address.
    package init(caller text: String) throws { try self.init(String(text.trimmingPrefix("::ffff:"))) }
}

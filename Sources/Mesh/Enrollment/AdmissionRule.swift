// Which certificate the holder of a good token gets: a pure rule, so that nobody takes another's name or address.
import PKI
import Transport

struct AdmissionRule {
    /// Numbers that are tried after a name that is in use.
    private static let numbersMax = 10_000

    /// The first node's name.
    let own: String
    /// The role of whoever has this name, by the CA directory or the membership.
    let holder: (String) -> PeerRole?
    /// Names to which the config gives rights.
    let reserved: Set<String>
    /// Running nodes by the host of their peer address.
    let hosts: [String: String]
    /// Not given out again: their certificates would be refused.
    var revoked: Set<String> = []
    /// The name that the caller has proven to be its own.
    var returning: String?

    /// - Parameter host: a node's address.
    func subject(
        _ grant: JoinGrant, name wanted: String, isFixed: Bool, host: HostAddress?
    ) throws -> CertificateSubject {
        let name = try name(grant, wanted, isFixed)
        let role = grant.role.certified
        var subject = try CertificateSubject(
            name: name, role: role, classes: grant.classes, addresses: role == .node ? host.map { [$0] } ?? [] : []
        )
        subject.isServer = grant.isServer == true
        for address in subject.addresses {
            guard let other = hosts[address.description], other != name else { continue }
            throw JoinRejection(
                .name, "the running node `\(other)` has the address \(address): pass another with --address",
                isTransient: true)
        }
        return subject
    }

    private func name(_ grant: JoinGrant, _ wanted: String, _ isFixed: Bool) throws(JoinRejection) -> String {
        if let name = grant.name {
            guard name == wanted || !isFixed else {
                throw JoinRejection(.name, "the join token is for the name `\(name)`: omit --name")
            }
            guard name != own, holder(name) ?? grant.role.certified == grant.role.certified else {
                throw JoinRejection(.name, "`\(name)` is the first node or has another role: use another name")
            }
            return name
        }
        if let returning, returning != own, !grant.isPool || !reserved.contains(returning) { return returning }
        if isFree(wanted), isFixed || !revoked.contains(wanted) { return wanted }
        let stem = wanted.prefix(MeshName.bytesMax - "-\(Self.numbersMax)".count)
        let numbered = (2...Self.numbersMax).lazy.map { "\(stem)-\($0)" }
        guard !isFixed, let name = numbered.first(where: { isFree($0) && !revoked.contains($0) }) else {
            throw JoinRejection(
                .name,
                "the name `\(wanted)` is in use: pass another with --name, or take it over with a token from "
                    + "`weft mesh token create \(grant.role.rawValue) --name \(wanted)`")
        }
        return name
    }

    private func isFree(_ name: String) -> Bool { name != own && holder(name) == nil && !reserved.contains(name) }
}

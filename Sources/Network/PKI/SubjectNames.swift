// A subject as alternative names of a certificate, and back: strict, because permissions depend on them.

/// `weft:node/NAME` or `weft:client/NAME` exactly once, `weft:class/CLASS` per class, DNS names, IP addresses.
/// A server has `weft-server:buildx` too.
enum SubjectNames {
    private static let scheme = "weft:"
    private static let serverURI = "weft-server:buildx"

    static func names(of subject: CertificateSubject) -> [AlternativeName] {
        let identity = AlternativeName.uri("\(scheme)\(subject.role.rawValue)/\(subject.name)")
        let classes = subject.classes.map { AlternativeName.uri("\(scheme)class/\($0)") }
        let rights = [subject.job?.uri, subject.scope?.uri, subject.isServer ? serverURI : nil]
        return [identity] + classes + names(of: subject.addresses) + rights.compactMap { $0.map(AlternativeName.uri) }
    }

    static func names(of addresses: [HostAddress]) -> [AlternativeName] {
        addresses.map { address in
            switch address {
            case .dns(let name): .dns(name)
            case .ip(let bytes): .ip(bytes)
            }
        }
    }

    /// - Parameter what: whose names they are, for errors.
    static func subject(
        of names: [AlternativeName], common: String, what: String
    ) throws(AuthorityError) -> CertificateSubject {
        guard names.count <= CertificateSubject.entriesMax + 2 else {
            throw .unfit(what: what, why: "it has more than \(CertificateSubject.entriesMax) alternative names")
        }
        var parts = SubjectParts(what: what)
        for name in names { try parts.take(name) }
        guard let (role, name) = parts.identity else { throw .unfit(what: what, why: "it names no node or client") }
        guard name == common else {
            throw .unfit(what: what, why: "its identity is `\(name)` but its subject is `\(common)`")
        }
        var subject = CertificateSubject(name: name, role: role, classes: parts.classes, addresses: parts.addresses)
        subject.job = parts.job
        subject.scope = parts.scope
        subject.isServer = parts.isServer
        return subject
    }

    private struct SubjectParts {
        let what: String
        var identity: (PeerRole, String)?
        var classes: Set<String> = []
        var addresses: Set<HostAddress> = []
        var job: CertifiedJob?
        var scope: CertifiedScope?
        var isServer = false

        mutating func take(_ name: AlternativeName) throws(AuthorityError) {
            switch name {
            case .dns(let text):
                guard HostAddress.isDNSName(text) else { throw unfit("`\(shown(text))` is not a valid DNS name") }
                try take(address: .dns(text))
            case .ip(let bytes):
                guard bytes.count == 4 || bytes.count == 16 else {
                    throw unfit("an IP address has \(bytes.count) bytes")
                }
                try take(address: .ip(bytes))
            case .uri(let text): try takeURI(text)
            case .other: throw unfit("it has an alternative name that is not a DNS name, IP address or URI")
            }
        }

        private mutating func take(address: HostAddress) throws(AuthorityError) {
            guard addresses.insert(address).inserted else { throw unfit("it names `\(address)` twice") }
        }

        /// URIs of unknown schemes are skipped.
        private mutating func takeURI(_ text: String) throws(AuthorityError) {
            job = job ?? CertifiedJob(uri: text)
            scope = scope ?? CertifiedScope(uri: text)
            isServer = isServer || text == serverURI
            guard text.prefix(scheme.count).lowercased() == scheme else { return }
            let rest = text.dropFirst(scheme.count).split(
                separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
            guard text.hasPrefix(scheme), rest.count == 2, MeshName.problem(String(rest[1])) == nil else {
                throw unfit("`\(shown(text))` is not a valid identity")
            }
            let name = String(rest[1])
            if rest[0] == "class" {
                guard classes.insert(name).inserted else { throw unfit("it names the class `\(name)` twice") }
                return
            }
            guard let role = PeerRole(rawValue: String(rest[0])) else {
                throw unfit("`\(shown(text))` is not a valid identity")
            }
            guard identity == nil else { throw unfit("it has two identities") }
            identity = (role, name)
        }

        private func unfit(_ why: String) -> AuthorityError { .unfit(what: what, why: why) }

        /// A stranger's text in a message: short, and nothing that a terminal obeys.
        private func shown(_ text: String) -> String {
            String(String.UnicodeScalarView(text.unicodeScalars.prefix(80).map { (" "..."~").contains($0) ? $0 : "?" }))
        }
    }
}

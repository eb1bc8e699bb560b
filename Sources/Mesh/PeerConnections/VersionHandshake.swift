// Both ends of the check that two hosts have the same protocol (MeshInternals.md#the-protocol-version).
package import HTTPMessages
package import HTTPTypes
import NodeState
package import Transport

/// `VersionGate` stands before all routes of the peers listener. It refuses a caller of another protocol, and states this
/// node's version in every response.
package struct VersionGate: HTTPService {
    private let service: any HTTPService
    private let name: String
    private let hosts: IncompatibleHosts
    private let refusals: Refusals?

    package init(
        before service: any HTTPService, of name: String, noting hosts: IncompatibleHosts, _ refusals: Refusals?
    ) {
        self.service = service
        self.name = name
        self.hosts = hosts
        self.refusals = refusals
    }

    package func answer(_ request: ServedRequest) async -> ServedResponse {
        let version = MeshVersion(header: request.head.headerFields[.weftVersion])
        var response: ServedResponse
        hosts.note(version, certificate: request.caller.certificate, address: request.caller.host)
        if !version.isCompatible {
            let host = IncompatibleHost(version, certificate: request.caller.certificate, address: request.caller.host)
            refusals?.note(.version, of: host.name, host.refusal(by: "this node"))
            // Every release shows the text of this status, and does not retry.
            response = .text(.forbidden, host.refusal(by: "node \(name)"))
        } else {
            response = await service.answer(request)
        }
        response.head.headerFields[.weftVersion] = MeshVersion.current.header
        return response
    }
}

extension PeerConnection {
    /// The transport gives these responses before the gate sees the request, so they state no version.
    private static let unversioned: Set<HTTPResponse.Status> = [.contentTooLarge, .requestHeaderFieldsTooLarge]

    /// Works like `exchange` for a request to a node's peers listener. Throws a `TransientNodeError` with a `rejection`
    /// if the node has another protocol.
    package func request(
        _ head: HTTPRequest, body: Body? = nil, deadline: Duration? = nil, pace: AnswerPace? = nil,
        noting hosts: IncompatibleHosts? = nil
    ) async throws -> (HTTPResponse, Body) {
        var head = head
        head.headerFields[.weftVersion] = MeshVersion.current.header
        let (answer, incoming) = try await exchange(head, body: body, deadline: deadline, pace: pace)
        let version = MeshVersion(header: answer.headerFields[.weftVersion])
        guard !Self.unversioned.contains(answer.status) else { return (answer, incoming) }
        hosts?.note(version, certificate: certificate)
        guard !version.isCompatible else { return (answer, incoming) }
        let node = IncompatibleHost(version, certificate: certificate)
        close()
        throw TransientNodeError(node.refusal(by: "this host"), rejection: .incompatible([node]))
    }
}

extension HTTPField.Name {
    /// `MeshVersion.header` of the sender.
    fileprivate static let weftVersion = HTTPField.Name("weft-version") ?? .userAgent
}

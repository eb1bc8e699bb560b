// Lists come in pages: where the next one is.
import HTTPClient

extension RegistryClient {
    /// The target of the answer's `Link`, which has to stay at the registry.
    func nextPage(_ answer: Answer, _ endpoint: Endpoint, _ asked: Asked) throws -> WebAddress? {
        guard let reference = LinkHeader.next(in: answer.values("Link")) else { return nil }
        guard let next = answer.address.resolving(reference), next.isSameOrigin(as: endpoint.address) else {
            throw RegistryError(.unusable, asked, reason: "its next page is at another host")
        }
        return next
    }
}

// Finds the next page of a list.
import HTTPClient

extension Answer {
    /// The target of the answer's `Link`, which has to stay at the registry.
    func nextPage(at endpoint: Endpoint, _ asked: Asked) throws -> WebAddress? {
        guard let reference = LinkHeader.next(in: values("Link")) else { return nil }
        guard let next = address.resolving(reference), next.isSameOrigin(as: endpoint.address) else {
            throw RegistryError(.unusable, asked, reason: "its next page is at another host")
        }
        return next
    }
}

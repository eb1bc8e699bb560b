// The signing keys of an issuer, read from a JWK Set (RFC 7517, section 5).

import Kubernetes
import PKI

package struct KeySet: Sendable {
    static let keysMax = 100

    private let entries: [(id: String?, key: IssuerKey)]

    /// Skips keys that are weak, symmetric or for another use. Nil unless `json` is a key set within the limit.
    package init?(json: [UInt8]) {
        guard case .list(let items)? = BoundedJSON.parse(json)?["keys"], items.count <= Self.keysMax else { return nil }
        entries = items.compactMap { item in Self.key(item).map { (item["kid"]?.string, $0) } }
    }

    /// A token may omit its key's ID only if there is one key (OpenID Connect Core, section 10.1).
    func keys(for id: String?) -> [IssuerKey] {
        entries.filter { id == nil ? entries.count == 1 : $0.id == id }.map(\.key)
    }

    private static func key(_ item: AnyJSON) -> IssuerKey? {
        func number(_ name: String) -> [UInt8] {
            item[name]?.string.flatMap { IDToken.base64URL(ArraySlice($0.utf8)) } ?? []
        }
        let key: IssuerKey? =
            switch item["kty"]?.string {
            case "RSA": try? IssuerKey(modulus: number("n"), exponent: number("e"))
            case "EC": try? IssuerKey(curve: item["crv"]?.string ?? "", point: number("x") + number("y"))
            default: nil
            }
        guard [nil, "sig"].contains(item["use"]?.string), [nil, key?.algorithm.rawValue].contains(item["alg"]?.string)
        else { return nil }
        return key
    }
}

// Defines sprig's functions for private keys and certificates. A certificate is a map with the keys `Cert` and `Key`.
import GoCompat

enum CertificateFunctions {
    /// What a search for primes costs, and what a signature: a loop of them must reach the step limit soon.
    private static let largeKeySteps = 1_500_000
    private static let certificateSteps = 200_000
    /// X.509 has years of four digits.
    private static let daysMax = 500_000

    static func addCertificates(_ table: inout [String: TemplateFunction]) {
        let kinds: [String: TemplateKeyKind] = [
            "": .rsa(bits: 4096), "rsa": .rsa(bits: 4096), "dsa": .dsa, "ecdsa": .ecdsa, "ed25519": .ed25519,
        ]
        table.add("genPrivateKey", 1) { (call) throws(FunctionFailure) in
            let name = try call.string(0)
            guard let kind = kinds[name] else { return try call.made("Unknown type " + name) }
            try call.budget.spend(steps: name == "ecdsa" || name == "ed25519" ? certificateSteps : largeKeySteps)
            return try call.made(call.varyingHost().crypto.newKey(kind))
        }
        table.add("buildCustomCert", 2) { (call) throws(FunctionFailure) in
            let pair = TemplateCertificate(certificate: try decoded(call, 0), key: try decoded(call, 1))
            try call.budget.spend(steps: pair.certificate.utf8.count + pair.key.utf8.count)
            try call.crypto().check(pair)
            return value(of: pair)
        }
        for (name, role, count) in [
            ("genCA", Role.authority, 2), ("genSelfSignedCert", .selfSigned, 4), ("genSignedCert", .signed, 5),
        ] {
            table.add(name, count) { (call) throws(FunctionFailure) in try issue(role, key: nil, call) }
            table.add(name + "WithKey", count + 1) { (call) throws(FunctionFailure) in
                try issue(role, key: try call.string(count), call)
            }
        }
    }

    private enum Role { case authority, selfSigned, signed }

    /// The arguments are the common name; for a leaf its addresses and DNS names; the days; and the CA, if one signs.
    private static func issue(
        _ role: Role, key: String?, _ call: TemplateCall
    ) throws(FunctionFailure) -> TemplateValue {
        let name = try call.string(0)
        let isCA = role == .authority
        let (addresses, dnsNames) = isCA ? ([], []) : (try strings(call, 1), try strings(call, 2))
        let days = try call.int(isCA ? 1 : 3)
        guard days.magnitude <= daysMax else { throw FunctionFailure("at most \(daysMax) days are supported.") }
        let issuer = role == .signed ? try certificate(call, 4) : nil
        try call.budget.spend(steps: certificateSteps + addresses.count + dnsNames.count)
        let host = try call.varyingHost()
        let now = host.now.seconds
        let ownKey = if let key { key } else { try host.crypto.newKey(.rsa(bits: 2048)) }
        let pair = try host.crypto.issue(
            TemplateCertificate.Request(
                commonName: name, addresses: addresses, dnsNames: dnsNames, isCA: isCA, serial: host.randomBytes(16),
                notBefore: now, notAfter: now + days * 86_400, key: ownKey, issuer: issuer))
        try call.budget.spend(bytes: pair.certificate.utf8.count + pair.key.utf8.count)
        return value(of: pair)
    }

    private static func value(of pair: TemplateCertificate) -> TemplateValue {
        .map(of: ["Cert": .string(pair.certificate), "Key": .string(pair.key)])
    }

    private static func certificate(_ call: TemplateCall, _ index: Int) throws(FunctionFailure) -> TemplateCertificate {
        guard case .map(let map) = call.arguments[index], case .string(let certificate)? = map.entries["Cert"],
            case .string(let key)? = map.entries["Key"]
        else { throw call.wrongType(index, "a certificate from `genCA` or `buildCustomCert`") }
        return TemplateCertificate(certificate: certificate, key: key)
    }

    /// nil is an empty list.
    private static func strings(_ call: TemplateCall, _ index: Int) throws(FunctionFailure) -> [String] {
        if case .none = call.arguments[index] { return [] }
        return try call.list(index).map { (item) throws(FunctionFailure) in
            guard case .string(let text) = item else {
                throw FunctionFailure("argument \(index + 1) must hold strings only, not \(item.typeName).")
            }
            try call.budget.spend(bytes: text.utf8.count)
            return text
        }
    }

    private static func decoded(_ call: TemplateCall, _ index: Int) throws(FunctionFailure) -> String {
        guard let bytes = Base64.decode(lines: try call.string(index)) else {
            throw FunctionFailure("argument \(index + 1) is not valid base64. Pass the PEM text through `b64enc`.")
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

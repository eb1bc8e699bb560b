// Functions of sprig that are left out on purpose, with the reason that their users are told.

extension BuiltinFunctions {
    /// No build could be repeated with them.
    private static let changing: Set<String> = [
        "ago", "bcrypt", "encryptAES", "genCA", "genCAWithKey", "genPrivateKey", "genSelfSignedCert",
        "genSelfSignedCertWithKey", "genSignedCert", "genSignedCertWithKey", "getHostByName", "htpasswd", "now",
        "randAlpha", "randAlphaNum", "randAscii", "randBytes", "randInt", "randNumeric", "shuffle", "uuidv4",
    ]

    private static let secret: Set<String> = ["buildCustomCert", "decryptAES", "derivePassword"]

    /// A sentence for those who use one; nil for other names.
    static func reasonForAbsence(of name: String) -> String? {
        if changing.contains(name) { return "Its result is not reproducible." }
        return secret.contains(name) ? "It handles keys and passwords, which do not belong in a build config." : nil
    }
}

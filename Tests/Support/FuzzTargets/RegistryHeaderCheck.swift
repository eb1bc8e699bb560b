// WWW-Authenticate and Link, a header in each line: what was read is read the same when it is written out again.
import Registry

private func headers(_ bytes: [UInt8]) -> [String] {
    bytes.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
}

private func quoted(_ text: String) -> String {
    let escaped = text.utf8.flatMap { "\"\\".utf8.contains($0) ? [UInt8(ascii: "\\"), $0] : [$0] }
    return "\"" + String(decoding: escaped, as: UTF8.self) + "\""
}

func checkChallenge(_ bytes: [UInt8]) throws(BrokenProperty) {
    let challenges = Challenge.parse(headers(bytes))
    try require(challenges.count <= Challenge.countMax, "\(challenges.count) challenges")
    try require(challenges.drop { $0 != .basic }.allSatisfy { $0 == .basic }, "Basic comes before Bearer")
    let written = challenges.map { challenge in
        guard case .bearer(let realm, let service, let scope) = challenge else { return "Basic" }
        let parameters = [("realm", realm), ("service", service), ("scope", scope)]
        return "Bearer "
            + parameters.compactMap { name, value in value.map { name + "=" + quoted($0) } }
            .joined(separator: ",")
    }
    try require(Challenge.parse(written) == challenges, "\(challenges) are read otherwise from \(written)")
}

func checkLinkHeader(_ bytes: [UInt8]) throws(BrokenProperty) {
    let lines = headers(bytes)
    let target = LinkHeader.next(in: lines)
    let followed = LinkHeader.next(in: lines + ["<last>; rel=next"])
    try require(followed == target ?? "last", "a later header changes the link to \(followed ?? "none")")
    guard let target, !target.utf8.contains(UInt8(ascii: ">")) else { return }
    let again = LinkHeader.next(in: ["<other>; title=\(quoted(target)); rel=prev, <\(target)>; rel=\"next\""])
    try require(again == target, "\(target) is read as \(again ?? "none")")
}

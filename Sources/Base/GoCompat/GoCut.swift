// Splits a text at its first separator, as Go's strings.Cut does.

/// `after` is nil without a separator. By scalars: a combining mark after the separator would make one Character with it.
package func goCut(_ text: some StringProtocol, at separator: Unicode.Scalar) -> (before: String, after: String?) {
    let scalars = String(text).unicodeScalars
    guard let index = scalars.firstIndex(of: separator) else { return (String(text), nil) }
    return (String(scalars[..<index]), String(scalars[index...].dropFirst()))
}

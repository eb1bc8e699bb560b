// base64 in both directions, and what each rule of padding accepts.
import GoCompat
import Testing

@Suite struct `Base64 text` {
    // RFC 4648 §10.
    @Test(arguments: [
        ("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foob", "Zm9vYg=="), ("fooba", "Zm9vYmE="),
        ("foobar", "Zm9vYmFy"),
    ]) func `is the standard's`(_ text: String, _ encoded: String) {
        #expect(Base64.encode(Array(text.utf8)) == encoded)
        #expect(Base64.decode(lines: encoded) == Array(text.utf8))
    }

    @Test func `keeps every byte`() {
        let bytes = Array(UInt8.min...UInt8.max)
        #expect(Base64.decode(lines: Base64.encode(bytes)) == bytes)
    }

    @Test(arguments: [
        ("Zg==", true, true), ("Zh==", true, true), ("Zg===", false, true), ("Zg=", false, false), ("Zg", false, false),
    ])
    func `is padded as the caller requires`(text: String, isExact: Bool, isEnough: Bool) {
        #expect(Base64.decode(text.utf8, padding: .exact) == (isExact ? [0x66] : nil))
        #expect(Base64.decode(text.utf8, padding: .atLeast) == (isEnough ? [0x66] : nil))
        #expect(Base64.decode(text.utf8, padding: .optional) == [0x66])
    }

    @Test(
        arguments: ["=", "====", "Z", "Z===", "Zm9vY", "Zg=a", "Zg==Zg==", "Zm 9v", "Zm9é"],
        [Base64.Padding.exact, .atLeast, .optional])
    func `is refused when malformed`(text: String, padding: Base64.Padding) {
        #expect(Base64.decode(lines: text, padding: padding) == nil)
    }

    @Test func `has line breaks only where the caller allows them`() {
        #expect(Base64.decode(lines: "Zm\r\n8=\n") == Array("fo".utf8))
        #expect(Base64.decode("Zm\r\n8=\n".utf8, padding: .optional) == nil)
    }

    @Test func `has the URL alphabet only where the caller allows it`() {
        #expect(Base64.encode([0xFB, 0xFF, 0xBF]) == "+/+/")
        #expect(Base64.decode("-_+/".utf8, padding: .exact, alphabet: .standardOrURL) == [0xFB, 0xFF, 0xBF])
        #expect(Base64.decode("-_+/".utf8, padding: .exact) == nil)
    }
}

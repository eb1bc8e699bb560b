// HMAC-SHA-256 against cases 1, 2 and 6 of RFC 4231, and with empty input.
import Digests
import Testing

@Suite struct `An HMAC` {
    static let known: [([UInt8], String, String)] = [
        (
            Array(repeating: 0x0B, count: 20), "Hi There",
            "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7"
        ),
        (
            Array("Jefe".utf8), "what do ya want for nothing?",
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"
        ),
        (
            Array(repeating: 0xAA, count: 131), "Test Using Larger Than Block-Size Key - Hash Key First",
            "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54"
        ),
        ([], "", "b613679a0814d9ec772f95d778c35fc5ff1697c493715653c6c712144292c5ad"),
    ]

    @Test(arguments: known)
    func `is the standard's`(key: [UInt8], message: String, mac: String) {
        #expect(Hexadecimal.text(HashAlgorithm.sha256.hmac(Array(message.utf8), key: key)) == mac)
    }
}

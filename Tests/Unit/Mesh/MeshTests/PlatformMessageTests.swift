// The platforms in a node's card: how they travel, and what is not a platform.
import Images
import MeshProtocol
import RPC
import Stages
import Testing

extension GoldenMessages {
    static var platformsCard: NodeInfo {
        var card = lockingCard
        card.platforms = PlatformSupport(
            host: Platform(os: "linux", architecture: "arm64"),
            alsoNative: [Platform(os: "linux", architecture: "arm")],
            emulated: [Platform(os: "linux", architecture: "amd64")])
        return card
    }
}

@Suite struct `Announced platforms` {
    private struct Names: Message {
        var host = ""
        var emulated: [String] = []

        init(host: String, emulated: [String]) {
            self.host = host
            self.emulated = emulated
        }
        init(from fields: inout FieldReader) throws(MessageError) {}

        func write(to fields: inout FieldWriter) {
            fields.text(1, host)
            fields.texts(3, emulated)
        }
    }

    @Test func `travel in the card`() throws {
        let card = GoldenMessages.platformsCard
        #expect(try NodeInfo(encoded: card.encoded) == card)
        #expect(try NodeInfo(encoded: GoldenMessages.lockingCard.encoded).platforms == nil)
    }

    @Test func `leave out names that are no platform`() throws {
        let read = try PlatformSupport(encoded: Names(host: "linux/amd64", emulated: ["a b", "linux/s390x"]).encoded)
        #expect(read.emulated.map(\.description) == ["linux/s390x"])
    }

    @Test(arguments: [("", 0), ("arm64", 0), ("linux/amd64", 65)])
    func `are rejected without a valid own platform, or when too many`(host: String, count: Int) {
        let names = Names(host: host, emulated: Array(repeating: "linux/s390x", count: count))
        #expect(throws: MessageError.self) { try PlatformSupport(encoded: names.encoded) }
    }
}

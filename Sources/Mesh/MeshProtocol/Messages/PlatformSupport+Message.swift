// The platforms that a node announces, as part of its card.
import Images
package import RPC
package import Stages

extension PlatformSupport: Message {
    /// In each list.
    static let platformsMax = 64

    package func write(to fields: inout FieldWriter) {
        fields.text(1, host.description)
        fields.texts(2, alsoNative.map(\.description))
        fields.texts(3, emulated.map(\.description))
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let name = try fields.text(1, "host", max: Platform.bytesMax)
        guard let host = try? Platform(name) else { throw MessageError("host", .invalid("is not a platform")) }
        self.init(
            host: host, alsoNative: try fields.platforms(2, "alsoNative"), emulated: try fields.platforms(3, "emulated")
        )
    }
}

extension FieldReader {
    /// Skips a name that is no platform, since no step can be for it.
    fileprivate mutating func platforms(_ tag: Int, _ name: String) throws(MessageError) -> [Platform] {
        let names = try texts(tag, name)
        guard names.count <= PlatformSupport.platformsMax else {
            throw MessageError(name, .invalid("has more than \(PlatformSupport.platformsMax) platforms"))
        }
        return names.compactMap { try? Platform($0) }
    }
}

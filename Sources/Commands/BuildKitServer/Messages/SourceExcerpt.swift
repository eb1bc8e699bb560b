// The detail of an error from which buildx prints the Dockerfile's lines around the failed instruction.
import GRPC
import GoCompat
import Images

struct SourceExcerpt: Sendable {
    /// The whole file travels in a trailer, twice in base64.
    private static let bytesMax = 16 << 10

    let name: String
    let bytes: [UInt8]

    /// - Parameter text: has `NAME:LINE`; of several the first counts.
    func detail(at text: String) -> GRPCStatus.Detail? {
        let numbers = text.split(separator: name + ":", omittingEmptySubsequences: false).dropFirst()
        guard bytes.count <= Self.bytesMax,
            let line = numbers.lazy.compactMap({ Int64($0.prefix(while: \.isNumber)) }).first,
            line <= bytes.count
        else { return nil }
        let position = CanonicalJSON.object(["line": .number(line)])
        let source = CanonicalJSON.object([
            "info": .object([
                "filename": .text(name), "data": .text(Base64.encode(bytes)), "language": .text("Dockerfile"),
            ]),
            "ranges": .array([.object(["start": position, "end": position])]),
        ])
        return GRPCStatus.Detail(typeURL: "github.com/moby/buildkit/errdefs.Source+json", value: source.bytes)
    }
}

// Messages in bodies, and statuses in trailers.
import GRPC
import GoCompat
import HTTPTypes
import Testing

@Suite struct `Framing` {
    @Test(arguments: [1, 2, 4, 5, 6, 7, 299, 1000]) func `does not depend on the pieces`(size: Int) throws {
        let messages: [[UInt8]] = [[1], [], Array(repeating: 2, count: 300), [], [3, 4]]
        let body = messages.flatMap(GRPCFrame.framed)
        #expect(body.prefix(16) == [0, 0, 0, 0, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 44])
        var (deframer, found) = (GRPCDeframer(), [[UInt8]]())
        for start in stride(from: 0, to: body.count, by: size) {
            deframer.append(Array(body[start...].prefix(size)))
            while let message = try deframer.next() { found.append(message) }
        }
        try deframer.finish()
        #expect(found == messages)
    }

    @Test(
        arguments: [
            ([1, 0, 0, 0, 0], .unimplemented), ([0, 1, 0, 0, 1], .resourceExhausted), ([0, 1, 0, 0, 0], .internal),
            ([0, 0], .internal),
        ] as [([UInt8], GRPCStatus.Code)])
    func `refuses what is compressed, too long or cut`(bytes: [UInt8], code: GRPCStatus.Code) {
        var deframer = GRPCDeframer()
        deframer.append(bytes)
        let status = #expect(throws: GRPCStatus.self) {
            _ = try deframer.next()
            try deframer.finish()
        }
        #expect(status?.code == code)
    }
}

@Suite struct `Status trailers` {
    /// google.rpc.Status.
    struct Details: ProtoMessage {
        var (code, message, types) = (Int64(0), "", [String]())

        mutating func take(_ field: ProtoField) throws(MalformedMessage) {
            switch field.tag {
            case 1: code = try field.number()
            case 2: message = try field.text()
            default: types.append(try field.entry().key)
            }
        }
    }

    @Test func `encode what a field can't hold`() {
        let fields = GRPCStatus(.notFound, " 5% é\n ").trailers.map { "\($0.name)=\($0.value)" }
        #expect(fields == ["grpc-status=5", "grpc-message=%205%25 %C3%A9%0A%20"])
    }

    @Test func `repeat a cut message in the details, and leave out details that don't fit`() throws {
        var status = GRPCStatus(.unknown, String(repeating: "é", count: 50_000))
        status.details = [
            .init(typeURL: "large", value: Array(repeating: 1, count: 30_000)), .init(typeURL: "small", value: [1]),
        ]
        let trailers = status.trailers
        let encoded = try #require(trailers.first { $0.name.canonicalName == "grpc-status-details-bin" }).value
        let bytes = try #require(Base64.decode(encoded.utf8, padding: .optional))
        let details = try #require(Details(bytes[...]))
        #expect(bytes.count % 3 != 0 && !encoded.contains("="))
        #expect(details.message == String(repeating: "é", count: 1365) + " [cut]")
        #expect(GRPCStatus(trailers: trailers) == GRPCStatus(.unknown, details.message))
        #expect(details.code == 2 && details.types == ["small"])
    }
}

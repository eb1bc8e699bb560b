// Uploads of a blob to a node that has it already, as when clients send one base layer at once.
import BlobExchange
import Digests
import HTTPMessages
import HTTPTypes
import PeerConnections
import TestSupport
import Testing
import Transport

@Suite(.tags(.io)) struct `An upload of a blob` {
    @Test func `that the node has is read to its end`() async throws {
        let (nodes, blob) = (try TestNodes(), TestBlob(parts: 12))
        let (holder, sender) = (try await nodes.add("holder", [blob]), try await nodes.add("sender"))
        try await nodes.running {
            let connection = try await sender.links.stream(to: holder.address)
            var head = HTTPRequest.peer(.put, PeerPath.blob(blob.digest))
            head.headerFields[.weftSize] = String(blob.bytes.count)
            let (request, body) = (head, Body())
            async let answer = connection.request(request, body: body)
            for part in 0..<12 { try await body.write(blob.part(part)) }
            body.finish()
            let status = try await answer.0.status
            #expect(status == .ok)
        }
    }
}

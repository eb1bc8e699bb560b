// A node's blob as the source of a push: read in order, and reopened when the push goes back or the stream breaks.
import Digests
import HTTPMessages
import HTTPTypes
import NodeState
import PeerConnections
import Transport

actor PeerBlobStream {
    /// The node's fault, as opposed to the registry's.
    struct Failure: Error {
        let cause: any Error
    }

    private let links: PeerLinks
    private let holder: NodePlace
    private let blob: BlobDigest
    private var body: Body?
    private var unread: ArraySlice<UInt8> = []
    /// Of the first unread byte.
    private var position: Int64 = 0

    init(_ blob: BlobDigest, at holder: NodePlace, _ links: PeerLinks) {
        self.blob = blob
        self.holder = holder
        self.links = links
    }

    /// A `BlobSource`.
    func read(_ offset: Int64, _ countMax: Int) async throws -> [UInt8] {
        if offset != position {
            body = nil
            unread = []
            position = offset
        }
        if unread.isEmpty {
            do {
                unread = try await nextPiece()[...]
            } catch {
                try Task.checkCancellation()
                throw Failure(cause: error)
            }
        }
        let bytes = Array(unread.prefix(countMax))
        unread = unread.dropFirst(bytes.count)
        position = offset + Int64(bytes.count)
        return bytes
    }

    private func nextPiece() async throws -> [UInt8] {
        do {
            if let piece = try await body?.next() { return piece }
        } catch TransportFailure.lost {
            // A node drops a stream that is not read, as when the registry stalls.
        }
        var head = HTTPRequest.peer(.get, PeerPath.blob(blob))
        if position > 0 { head.headerFields[.range] = "bytes=\(position)-" }
        let (answer, opened) = try await links.stream(to: holder.address).request(head, pace: PeerTimeouts.bytes)
        guard answer.status == (position > 0 ? .partialContent : .ok), let piece = try await opened.next() else {
            throw TransientNodeError("\(holder.name) does not serve \(blob) from byte \(position)")
        }
        body = opened
        return piece
    }
}

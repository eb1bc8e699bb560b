// The optional fields of RUN, COPY and ADD in messages.
import MeshProtocol
import RPC
import Stages
import Testing

@Suite struct `Work in a message` {
    private let copy = CopyWork(
        source: .context, patterns: ["a"], remoteFiles: [RemoteFile(url: "u", checksum: nil, content: nil)],
        destination: "/", destinationIsDirectory: true, owner: nil, mode: nil, excludes: [], keepsParents: false,
        isLinked: false, unpacksArchives: true)

    @Test func `appends the host name and ulimits to a RUN`() throws {
        let old = RunWork(
            arguments: ["x"], environment: [], workingDirectory: "/", user: "", mounts: [], network: .host, hosts: [],
            script: nil, scriptName: nil)
        var new = old
        new.hostname = "h"
        #expect(new.encoded == old.encoded + [0x62, 1, 0x68])
        #expect(try RunWork(encoded: new.encoded).hostname == "h")

        new = old
        new.ulimits = [try #require(Ulimit("core=0:-1"))]
        #expect(new.encoded == old.encoded + [0x6A, 9] + Array("core=0:-1".utf8))
        #expect(try RunWork(encoded: new.encoded).ulimits == new.ulimits)
        new.ulimits += new.ulimits
        #expect(throws: (any Error).self) { try RunWork(encoded: new.encoded) }
    }

    @Test func `appends the mark and the order to a copy`() throws {
        var new = copy
        new.isRevised = true
        new.sourceOrder = [.remoteFile, .pattern]
        #expect(new.encoded == copy.encoded + [0x78, 1, 0x82, 1, 2, 3, 1])
        #expect(try CopyWork(encoded: new.encoded).encoded == new.encoded)
    }

    @Test(arguments: [[1], [1, 1], [3, 1, 2], [1, 9]] as [[UInt8]])
    func `is refused with an order of other sources`(order: [UInt8]) {
        let field: [UInt8] = [0x82, 1, UInt8(order.count)] + order
        #expect(throws: MessageError.self) { try CopyWork(encoded: copy.encoded + field) }
    }
}

// Secrets, logins, SSH agents, uploads and results over a session.
import GRPC
import GoCompat
import Linux
import Registry
import Synchronization
import SystemPackage
import Testing

@testable import BuildKitSession

@Suite struct `A client's session` {
    let scratch: Scratch

    init() throws { scratch = try Scratch() }

    @Test func `gives secrets and tells of agents`() async throws {
        let session = scratch.session { method, _, stream in
            switch GoPath.text(try await stream.receive(BytesMessage.self).data) {
            case "there": try await stream.send(BytesMessage(data: [7]).encoded)
            case "broken": throw GRPCStatus(.internal, "no disk")
            default: throw GRPCStatus(method.hasSuffix("CheckAgent") ? .unknown : .notFound, "")
            }
        }
        #expect(try await session.secret("there") == [7])
        #expect(try await session.secret("other") == nil)
        let message = await failure { _ = try await session.secret("broken") }
        #expect(message == "can't get the secret \"broken\" from the client: no disk")
        #expect(try await session.hasAgent("there"))
        #expect(try await !session.hasAgent("other"))
    }

    @Test func `asks for a login each time, as it may have expired`() async throws {
        let hosts = Mutex<[String]>([])
        let credentials = scratch.session { _, _, stream in
            let host = GoPath.text(try await stream.receive(BytesMessage.self).data)
            hosts.withLock { $0.append(host) }
            let reply = ProtoWriter.message {
                $0.text(1, host == "registry-1.docker.io" ? "ann" : "")
                $0.text(2, host == "none.test" ? "" : "s")
            }
            try await stream.send(reply)
        }.credentials
        for _ in 0..<2 {
            hosts.withLock { $0 = [] }
            let hub = try await credentials.credential(for: "docker.io", repository: nil)
            #expect(hub == .password(user: "ann", password: "s"))
            #expect(try await credentials.credential(for: "token.test", repository: "a") == .identityToken("s"))
            #expect(try await credentials.credential(for: "none.test", repository: nil) == nil)
        }
        #expect(hosts.withLock { $0 } == ["registry-1.docker.io", "token.test", "none.test"])
    }

    @Test func `frames the messages of an agent, and passes on none that removes keys`() async throws {
        let session = scratch.session { _, metadata, stream in
            #expect(try await stream.receive(BytesMessage.self).data == [0, 0, 0, 1, 11])
            let isLong = metadata.values(of: "buildkit.ssh.id") == ["long"]
            for piece in [[isLong ? 1 : 0, 0], [0, 2, 12], [9]] as [[UInt8]] {
                try await stream.send(BytesMessage(data: piece).encoded)
            }
        }
        #expect(try await session.exchange([[11]], withAgent: "default") == [12, 9])
        #expect(try await session.exchange([[19]], withAgent: "default") == [5])
        #expect(await failure { _ = try await session.exchange([[11]], withAgent: "long") }.contains("too long"))
    }

    @Test func `downloads an upload and sends a file`() async throws {
        let file = scratch.newPath()
        let got = Mutex<[UInt8]>([])
        let session = scratch.session { method, metadata, stream in
            guard method == "/moby.filesync.v1.FileSend/DiffCopy" else {
                for byte in [1, 2] as [UInt8] { try await stream.send(BytesMessage(data: [byte]).encoded) }
                guard metadata.values(of: "urlpath") == ["/id"] else { throw GRPCStatus(.unknown, "gone") }
                return
            }
            while let message = try await stream.next(BytesMessage.self) { got.withLock { $0 += message.data } }
            guard metadata.values(of: "buildkit-attachable-exporter-id") == ["2"] else {
                throw GRPCStatus(.unknown, "full")
            }
            #expect(metadata.values(of: "exporter-md-image.name") == ["a"])
        }
        #expect(await failure { try await session.download("http://buildkit-session/x", to: file) }.hasSuffix("gone"))
        #expect(try scratch.fileCount == 0)
        try await session.download("http://buildkit-session/id", to: file)
        try await session.send(file: file, to: 2, metadata: ["image.name": "a"])
        #expect(got.withLock { $0 } == [1, 2])
        #expect(await failure { try await session.send(file: file, to: 3, metadata: [:]) }.hasSuffix("full"))
    }

    @Test func `sends a directory without following links`() async throws {
        let (root, here) = (scratch.path, Kernel.workingDirectory)
        func name(_ path: String) throws -> FileName { try FileName(root.string + "/" + path) }
        try Kernel.makeDirectory(name("a"), at: here, mode: 0o700)
        try Kernel.writeFile(name("a/f"), at: here, [1, 2], mode: 0o600)
        try Kernel.setTimes(name("a/f"), at: here, accessed: nil, modified: FileTime(seconds: 3, nanoseconds: 4))
        try Kernel.makeSymbolicLink(name("a.l"), at: here, to: "a")
        let session = scratch.session { _, metadata, stream in
            var stats: [FileStat] = []
            while let stat = try await stream.nextPacket().stat { stats.append(stat) }
            try #require(stats.map { GoPath.text($0.path) } == ["a", "a/f", "a.l"])
            #expect(stats.map(\.mode.rawValue) == [0x8000_01C0, 0o600, 0x0800_01FF])
            #expect(stats[1].modifiedNanoseconds == 3_000_000_004 && stats[2].link == [0x61])
            let id = metadata.values(of: "buildkit-attachable-exporter-id") == ["0"] ? 1 : 2
            try await stream.send(Packet(.request, id: id).encoded)
            for data in [[1, 2], []] as [[UInt8]] {
                let packet = try await stream.nextPacket()
                #expect(packet == Packet(.data, id: 1, data: data))
            }
            try await stream.send(Packet(.finish).encoded)
            let last = try await stream.nextPacket()
            #expect(last.kind == .finish)
            try await stream.awaitEnd()
        }
        try await session.send(directory: root, to: 0)
        #expect(await failure { try await session.send(directory: root, to: 1) }.contains("no file"))
    }
}

// The file of a listener's unix socket.
import GRPC
import Glibc
import TestSupport
import Testing

@testable import Transport

@Suite(.timeLimit(.minutes(5))) struct `Socket files` {
    let path = TemporaryPath.unique()

    var mode: mode_t? {
        var status = stat()
        return unsafe lstat(path, &status) == 0 ? status.st_mode : nil
    }

    func refusal(at path: String) async -> String {
        await #expect(throws: SocketFileError.self) { try await listen(at: path) }?.reason ?? ""
    }

    @Test func `are private, are not taken from a listener, and go with it`() async throws {
        let listener = try await listen(at: path)
        #expect(mode == S_IFSOCK | 0o600)
        #expect(await refusal(at: path).hasPrefix("another process listens on it"))
        let replies = try await GRPCTunnel.run(over: SocketStream(to: path)) { try await $0.exchange([[1]]) }
        #expect(replies == [[1]])
        await listener.drain(within: .zero)
        #expect(mode == nil)
    }

    @Test func `are replaced when nobody listens`() async throws {
        #expect(unsafe mknod(path, S_IFSOCK | 0o644, 0) == 0)
        let listener = try await listen(at: path)
        #expect(mode == S_IFSOCK | 0o600)
        await listener.drain(within: .zero)
    }

    @Test func `leave other files alone`() async throws {
        let listener = try await listen(at: path)
        #expect(unsafe rename(path, path + "-moved") == 0)
        #expect(unsafe mkfifo(path, 0o600) == 0)
        defer { for file in [path, path + "-moved"] { unsafe unlink(file) } }
        #expect(await refusal(at: path).hasPrefix("it exists and is not a socket"))
        await listener.drain(within: .zero)
        #expect(mode == S_IFIFO | 0o600)
    }

    @Test func `need a directory and a short path`() async {
        #expect(await refusal(at: path + "/s") == "its directory does not exist; create it")
        #expect(await refusal(at: path + String(repeating: "s", count: 108)).contains("Linux allows 107"))
    }

    @Test func `admit only their owner and root`() {
        #expect([geteuid(), 0, geteuid() + 1].map(SocketFile.admits) == [true, true, false])
    }
}

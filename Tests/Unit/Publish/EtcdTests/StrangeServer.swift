// A server on loopback that does with each call what a test says: etcd at its worst. Its frames are made by hand.
import Glibc
import Synchronization

// Safety: structures and buffers are passed to socket calls for the length of the call only.

/// One connection after the other.
final class StrangeServer: Sendable {
    enum Manner: Sendable {
        /// The message, and gRPC's word that all is well.
        case answer([UInt8])
        /// gRPC's code and words.
        case refuse(Int, String)
        /// An answer of HTTP/2 that knows nothing of gRPC: "404".
        case status(String)
        /// No new calls, nor those that it has not begun with: all.
        case sayGoodbye
        /// The end of the connection, without a word.
        case hangUp
        /// Nothing, until the client has gone.
        case keepQuiet
        /// The message for the first call of each connection, and nothing for later ones.
        case answerOnce([UInt8])
        /// These bytes at once, then the end: it does not speak HTTP/2.
        case say(String)
    }

    let endpoint: String
    private let listener: Int32
    private let connection: Mutex<Int32?> = Mutex(nil)
    private let heard: Mutex<[[UInt8]]> = Mutex([])
    private let connections = Atomic(0)

    struct NoSocket: Error {}

    private init() throws {
        listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let listener = listener
        let code = unsafe withUnsafeMutablePointer(to: &address) { address in
            unsafe address.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                guard unsafe bind(listener, address, length) == 0, listen(listener, 16) == 0 else { return Int32(-1) }
                return unsafe getsockname(listener, address, &length)
            }
        }
        guard code == 0 else { throw NoSocket() }
        endpoint = "http://127.0.0.1:\(UInt16(bigEndian: address.sin_port))"
    }

    /// Messages that came whole.
    var requests: [[UInt8]] { heard.withLock { $0 } }
    var connectionCount: Int { connections.load(ordering: .relaxed) }

    static func run<Value: Sendable>(
        _ manner: Manner, _ body: (StrangeServer) async throws -> Value
    ) async throws -> Value {
        let server = try StrangeServer()
        let thread = Thread { server.serve(manner) }
        defer {
            // Wakes the thread that waits for a connection, or for more of one.
            shutdown(server.listener, Int32(SHUT_RDWR))
            server.connection.withLock { if let open = $0 { _ = shutdown(open, Int32(SHUT_RDWR)) } }
            thread.join()
            close(server.listener)
        }
        return try await body(server)
    }

    private func serve(_ manner: Manner) {
        while true {
            let connection = accept(listener, nil, nil)
            guard connection >= 0 else { return }
            connections.add(1, ordering: .relaxed)
            self.connection.withLock { $0 = connection }
            if case .say(let text) = manner {
                _ = Self.read(24, from: connection)
                Self.write(Array(text.utf8), to: connection)
            } else {
                speak(manner, on: connection)
            }
            self.connection.withLock { $0 = nil }
            close(connection)
        }
    }

    // MARK: HTTP/2

    private func speak(_ manner: Manner, on connection: Int32) {
        // The client's preface, and our SETTINGS.
        guard Self.read(24, from: connection) != nil else { return }
        Self.write(Self.frame(4, 0, stream: 0, []), to: connection)
        var body: [UInt8] = []
        while let head = Self.read(9, from: connection) {
            let length = head[..<3].reduce(0) { $0 << 8 | Int($1) }
            guard let payload = Self.read(length, from: connection) else { return }
            guard head[3] == 0 else { continue }
            body += payload
            guard head[4] & 1 != 0 else { continue }
            heard.withLock { $0.append(Array(body.dropFirst(5))) }
            body = []
            guard let answer = Self.answer(manner, stream: Array(head[5...])) else { return }
            Self.write(answer, to: connection)
        }
    }

    /// Nil for the end.
    private static func answer(_ manner: Manner, stream id: [UInt8]) -> [UInt8]? {
        let stream = id.reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
        // `:status: 200` of HPACK's own table.
        let ok: [UInt8] = [0x88]
        switch manner {
        case .answer(let message):
            let length = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: message.count >> $0) }
            let body = [0] + length + message
            // Greater frames would have to be agreed on.
            let frames = stride(from: 0, to: body.count, by: 1 << 14).flatMap {
                frame(0, 0, stream: stream, Array(body[$0..<min($0 + (1 << 14), body.count)]))
            }
            return frame(1, 4, stream: stream, ok) + frames + frame(1, 5, stream: stream, field("grpc-status", "0"))
        case .refuse(let code, let words):
            return frame(
                1, 5, stream: stream, ok + field("grpc-status", "\(code)") + field("grpc-message", words))
        case .status(let status): return frame(1, 5, stream: stream, field(":status", status))
        case .sayGoodbye: return frame(7, 0, stream: 0, [UInt8](repeating: 0, count: 8))
        case .answerOnce(let message): return stream == 1 ? answer(.answer(message), stream: id) : []
        case .keepQuiet: return []
        case .hangUp, .say: return nil
        }
    }

    private static func frame(_ type: UInt8, _ flags: UInt8, stream: UInt32, _ payload: [UInt8]) -> [UInt8] {
        [16, 8, 0].map { UInt8(truncatingIfNeeded: payload.count >> $0) } + [type, flags]
            + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: stream >> $0) } + payload
    }

    /// As it stands, and in no table: names and values of fewer than 127 bytes.
    private static func field(_ name: String, _ value: String) -> [UInt8] {
        [0, UInt8(name.utf8.count)] + name.utf8 + [UInt8(value.utf8.count)] + value.utf8
    }

    private static func read(_ count: Int, from connection: Int32) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: count)
        guard count > 0 else { return [] }
        return unsafe recv(connection, &bytes, count, Int32(MSG_WAITALL)) == count ? bytes : nil
    }

    private static func write(_ bytes: [UInt8], to connection: Int32) {
        _ = unsafe send(connection, bytes, bytes.count, Int32(MSG_NOSIGNAL))
    }
}

private final class Thread {
    private var thread = pthread_t()

    private final class Body {
        let run: @Sendable () -> Void
        init(_ run: @escaping @Sendable () -> Void) { self.run = run }
    }

    init(_ run: @escaping @Sendable () -> Void) {
        unsafe pthread_create(
            &thread, nil,
            { context in
                if let context = unsafe context { unsafe Unmanaged<Body>.fromOpaque(context).takeRetainedValue().run() }
                return nil
            }, Unmanaged.passRetained(Body(run)).toOpaque())
    }

    func join() { pthread_join(thread, nil) }
}

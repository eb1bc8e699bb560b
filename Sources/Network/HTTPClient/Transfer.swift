// One request while libcurl runs it: moves its bodies with back-pressure, and knows its timeouts.
import CCurl
import HTTPMessages
import HTTPTypes
import Synchronization
import TLS

// Safety: once it is started, only the pool's thread uses it, but for `takeWakeRequest`. libcurl's buffers are used only
// within the callback that gets them.

@safe final class Transfer: @unchecked Sendable {
    enum Event: Sendable {
        case connected
        case head(ResponseHead)
    }

    struct Timeouts {
        let connect: Duration
        let head: Duration
        let idle: Duration
        let processing: Duration
    }

    private enum Phase { case connecting, handshaking, connected }

    /// Most bytes handed to the reader at once. libcurl gives 16 KiB a time, and each piece may wake another thread.
    private static let pieceBytes = 256 << 10
    /// A piece that outgrows this gets its whole capacity; smaller ones take only what they need.
    private static let smallPieceBytes = 16 << 10

    private let tls: ClientTLS?
    /// Weak: a reader that drops the body cancels the transfer.
    weak var download: Body?

    private let request: CurlRequest
    private let timeouts: Timeouts
    private let upload: Body
    private let events: AsyncThrowingStream<Event, any Error>.Continuation
    private let queue: CommandQueue
    private let wantsWake = Atomic(false)
    private let started = ContinuousClock.now

    /// Nil before the start and after the end.
    private var handle: OpaquePointer?
    private var receiving: ReceivingTransfers?
    private var phase = Phase.connecting
    private var lastActivity = ContinuousClock.now
    private var head = ResponseHead()
    /// Why a callback ended the transfer.
    private var failure: (any Error)?
    private var unsent: ArraySlice<UInt8> = []
    private var sentBytes: Int64 = 0
    /// Of the response's Content-Length; nil without one.
    private var missingBytes: Int64?
    private var piece: [UInt8] = []
    /// In `receiving`.
    private var isListed = false
    /// Since the last `deliver`.
    private var hasReceived = false
    private var isPaused = false
    private var blockedAddress: String?
    /// Nil on a connection that an earlier transfer has opened.
    private var certificateRequest: CertificateRequestWatch?

    init(
        _ request: CurlRequest, tls: ClientTLS?, timeouts: Timeouts, upload: Body,
        events: AsyncThrowingStream<Event, any Error>.Continuation, queue: CommandQueue
    ) {
        self.request = request
        self.tls = tls
        self.timeouts = timeouts
        self.upload = upload
        self.events = events
        self.queue = queue
    }

    /// What its connection refers to.
    var usedTLS: [ClientTLS] { [tls, request.proxyTLS].compactMap { $0 } }

    private var isUploading: Bool { sentBytes < (request.uploadBytes ?? 0) }

    /// For the reader: true once after the download was paused.
    func takeWakeRequest() -> Bool { wantsWake.exchange(false, ordering: .sequentiallyConsistent) }

    // MARK: Start and end

    func start(in pool: OpaquePointer, _ receiving: ReceivingTransfers) -> Bool {
        self.receiving = receiving
        unsafe handle = weft_transfer_start(
            pool, Unmanaged.passUnretained(self).toOpaque(), request.method, request.url, request.target,
            request.headers, request.uploadBytes ?? -1, request.proxy, request.proxyHeaders, request.connectTo,
            tls?.verifies ?? true,
            timeouts.connect.roundedUpMilliseconds)
        return unsafe handle != nil
    }

    /// Of a transfer that libcurl has ended; nil when the response is whole.
    func result() -> (any Error)? {
        guard failure == nil, let handle = unsafe handle else { return failure }
        // libcurl 8 takes an upload that stopped at an early response for an error.
        guard missingBytes != 0 else { return nil }
        let detail = unsafe String(cString: weft_transfer_detail(handle))
        let isAtProxy = request.proxyTLS != nil && phase == .connecting
        let found: ClientFailure? =
            switch unsafe weft_transfer_outcome(handle) {
            case .complete: head.isComplete ? nil : .closed
            case .unknown_host: .unknownHost
            case .refused: .refused
            case .not_connected: blockedAddress.map(ClientFailure.blocked) ?? .notConnected(detail)
            case .connect_timeout: connectTimeout
            case .proxy_authentication: .proxyAuthentication
            case .proxy_refused: .proxyRefused
            case .not_tls: isAtProxy ? .proxyHandshakeFailed("it doesn't use TLS; write it as http://") : .notTLS
            case .handshake_failed:
                isAtProxy ? .proxyHandshakeFailed(detail) : .ofAlert(in: detail) ?? .handshakeFailed(detail)
            case .untrusted: isAtProxy ? .proxyHandshakeFailed(detail) : .untrusted(detail)
            case .bad_url: .badURL
            case .closed: .closed
            // A server that refuses a certificate in TLS 1.3 sends an alert and resets the connection. When the reset
            // arrives before the request is written, libcurl never reads the alert.
            case .unwritten where certificateRequest?.wasRequested == true:
                .clientCertificate(cause: "it asked for one, and reset the connection")
            case .lost, .unwritten: .ofAlert(in: detail) ?? .lost(detail)
            }
        return found
    }

    /// Only the first call has an effect.
    func end(_ error: (any Error)?) {
        if let handle = unsafe handle { unsafe weft_transfer_free(handle) }
        unsafe handle = nil
        receiving = nil
        flush()
        if let error { download?.fail(error) } else { download?.finish() }
        events.finish(throwing: error)
        upload.abandon()
    }

    // MARK: Timeouts

    private var connectTimeout: ClientFailure {
        phase == .handshaking ? .handshakeTimeout : request.proxy.isEmpty ? .connectTimeout : .proxyTimeout
    }

    private var idleTimeout: Duration {
        head.isComplete || isUploading ? timeouts.idle : max(timeouts.idle, timeouts.processing)
    }

    /// libcurl's own connect timeout does not run while a transfer waits for a free connection.
    func timeout(at now: ContinuousClock.Instant) -> ClientFailure? {
        if phase != .connected, now >= started + timeouts.connect { return connectTimeout }
        if !head.isComplete, now >= started + timeouts.head { return .readTimeout }
        guard phase == .connected, !isPaused, now >= lastActivity + idleTimeout else { return nil }
        return !head.isComplete && isUploading ? .writeTimeout : .readTimeout
    }

    /// No timeout comes earlier, whatever happens meanwhile.
    func nextCheck(after now: ContinuousClock.Instant) -> ContinuousClock.Instant {
        var next = now + timeouts.idle
        if phase == .connected, !isPaused { next = min(next, lastActivity + idleTimeout) }
        if phase != .connected { next = min(next, started + timeouts.connect) }
        return head.isComplete ? next : min(next, started + timeouts.head)
    }

    // MARK: Back-pressure

    func resume() { updatePause(resumesUpload: true) }

    /// Between two runs of libcurl: hands the received bytes over unless more are arriving.
    func deliver() {
        isListed = false
        if hasReceived {
            lastActivity = .now
            awaitDelivery()
        } else {
            flush()
        }
        hasReceived = false
        updatePause(resumesUpload: false)
    }

    private func awaitDelivery() {
        if !isListed { receiving?.add(self) }
        isListed = true
    }

    private func flush() {
        download?.offer(piece)
        piece = []
    }

    /// May call `receive`: libcurl hands over at once what it has read during the pause.
    private func updatePause(resumesUpload: Bool) {
        guard let handle = unsafe handle else { return }
        var isFull = download?.isFull ?? false
        if isFull {
            // The reader may have taken everything before it could see the request.
            wantsWake.store(true, ordering: .sequentiallyConsistent)
            isFull = download?.isFull ?? false
        }
        guard isFull != isPaused || resumesUpload else { return }
        if isPaused { lastActivity = .now }
        isPaused = isFull
        unsafe weft_transfer_pause(handle, isFull)
    }

    // MARK: libcurl's callbacks

    static func of(_ context: UnsafeMutableRawPointer) -> Transfer {
        unsafe Unmanaged<Transfer>.fromOpaque(context).takeUnretainedValue()
    }

    static func callbacks() -> weft_callbacks {
        unsafe weft_callbacks(
            may_connect: { unsafe Transfer.of($0).mayConnect(to: String(cString: $1), port: Int($2)) },
            handshake: { unsafe Transfer.of($0).handshake(OpaquePointer($1), isFirst: $2) },
            connected: { unsafe Transfer.of($0).connected() },
            header: { unsafe Transfer.of($0).header(Array(UnsafeBufferPointer(start: $1, count: $2))) },
            download: { unsafe Transfer.of($0).receive(UnsafeBufferPointer(start: $1, count: $2)) },
            upload: { unsafe Transfer.of($0).send(into: UnsafeMutableRawBufferPointer(start: $1, count: $2)) })
    }

    private func mayConnect(to address: String, port: Int) -> Bool {
        guard request.addressFilter?(address, port) == false else { return true }
        blockedAddress = address
        return false
    }

    private func handshake(_ context: OpaquePointer, isFirst: Bool) -> Bool {
        let isWithProxy = isFirst && request.proxyTLS != nil
        if !isWithProxy {
            phase = .handshaking
            certificateRequest = unsafe CertificateRequestWatch(context)
        }
        let tls = isWithProxy ? request.proxyTLS : tls
        do { try unsafe tls?.configure(context) } catch { failure = ClientFailure.handshakeFailed("\(error)") }
        return failure == nil
    }

    private func connected() {
        phase = .connected
        lastActivity = .now
        events.yield(.connected)
    }

    private func header(_ line: [UInt8]) -> Bool {
        lastActivity = .now
        let wasComplete = head.isComplete
        do { try head.take(line) } catch {
            failure = error
            return false
        }
        guard head.isComplete, !wasComplete else { return true }
        events.yield(.head(head))
        missingBytes = head.headers[.contentLength].flatMap { Int64($0) }.flatMap { $0 >= 0 ? $0 : nil }
        stopUploadAfterResponse()
        return true
    }

    /// A paused upload would keep the transfer from ending.
    private func stopUploadAfterResponse() {
        if isUploading, missingBytes ?? 0 <= 0 { queue.post(.resume(self)) }
    }

    private func receive(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
        if piece.count + bytes.count > Self.pieceBytes { flush() }
        if piece.count + bytes.count > Self.smallPieceBytes { piece.reserveCapacity(Self.pieceBytes) }
        unsafe piece.append(contentsOf: bytes)
        missingBytes? -= Int64(bytes.count)
        if missingBytes == 0 { stopUploadAfterResponse() }
        hasReceived = true
        awaitDelivery()
        return true
    }

    private func send(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        // A server that responds early wants no more.
        guard !head.isComplete else { return missingBytes ?? 0 > 0 ? Int(WEFT_UPLOAD_LATER) : 0 }
        if unsent.isEmpty {
            switch upload.pull(orCall: { self.queue.post(.resume(self)) }) {
            case .piece(let bytes): unsent = bytes[...]
            case .later: return Int(WEFT_UPLOAD_LATER)
            case .end: return 0
            case .failed(let error):
                failure = error
                return Int(WEFT_UPLOAD_FAILED)
            }
        }
        let count = min(unsent.count, buffer.count)
        unsafe unsent.prefix(count).withUnsafeBytes { unsafe buffer.copyMemory(from: $0) }
        unsent = unsent.dropFirst(count)
        sentBytes += Int64(count)
        lastActivity = .now
        return count
    }
}

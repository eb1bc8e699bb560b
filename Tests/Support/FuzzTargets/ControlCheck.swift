// What a BuildKit client sends to the control API: gRPC frames, the messages, and the options in them.
import BuildKitServer
import DockerFlags
import DockerOutputs
import GRPC
import Images
import SystemPackage

func checkControl(_ bytes: [UInt8]) throws(BrokenProperty) {
    let pieces = Array(InputPieces(bytes))
    try require(messages(in: pieces) == messages(in: [Array(pieces.joined())]), "the pieces change the gRPC messages")
    _ = GatewayReturn(bytes[...])
    let platform = Platform(os: "linux", architecture: "amd64")
    guard let call = GatewaySolve(bytes[...]) else { return checkOutputs(bytes, [:], platform) }
    guard let request = try? FrontendRequest(call, platform: platform) else {
        return checkOutputs(bytes, [:], platform)
    }
    checkOutputs(bytes, request.options, platform)
    let build = request.build
    try require(build.secrets.isEmpty && build.ssh.isEmpty, "an option names a secret or an agent of the server")
    for case .files(.directory(let path)) in [.files(build.context)] + build.namedContexts.values {
        throw BrokenProperty(description: "an option names the server's directory \(path)")
    }
}

/// Up to the first error, which is nil.
private func messages(in pieces: [[UInt8]]) -> [[UInt8]?] {
    var (deframer, found) = (GRPCDeframer(), [[UInt8]?]())
    do {
        for piece in pieces {
            deframer.append(piece)
            while let message = try deframer.next() { found.append(message) }
        }
        try deframer.finish()
    } catch { found.append(nil) }
    return found
}

private func checkOutputs(_ bytes: [UInt8], _ options: [String: String], _ platform: Platform) {
    let exporters = ControlSolve(bytes[...])?.exporters ?? []
    _ = try? OutputPlan(exporters, options: options, platforms: [platform], client: NoClient())
}

private struct NoClient: OutputClient {
    func send(file: FilePath, to exporter: Int, metadata: [String: String]) {}
    func send(directory: FilePath, to exporter: Int) {}
    func send(blob: Descriptor, read: @escaping @Sendable (Int64, Int) throws -> [UInt8]) {}
}

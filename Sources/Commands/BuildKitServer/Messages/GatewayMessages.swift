// Messages of `moby.buildkit.v1.frontend.LLBBridge`; field numbers are those of BuildKit's gateway.proto and ops.proto.
import Digests
package import GRPC

package struct GatewaySolve: ProtoMessage, Sendable {
    var name = ""
    var options: [String: String] = [:]
    /// Raw LLB.
    var hasDefinition = false
    private(set) var hasPolicy = false
    private(set) var definition = Definition()
    private(set) var inputs: [String: Definition] = [:]

    package init() {}

    package mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1:
            hasDefinition = try !field.bytes().isEmpty
            definition = try field.message()
        case 2: name = try field.text()
        case 3: try field.addEntry(to: &options)
        case 13:
            let (key, value) = try field.entry()
            inputs[key] = try value?.message() ?? Definition()
        case 15: hasPolicy = true
        default: break
        }
    }
}

/// A build's result as an LLB `Definition`, which bake hands back unread when another target links to it: one source op that
/// names the build, and the final op that refers to it.
enum ResultLink {
    static let scheme = "weft-build://"

    /// The gateway's `SolveResponse`. One ref stands for all platforms.
    static func solveResponse(ref: String, metadata: [String: String] = [:]) -> [UInt8] {
        let source = ProtoWriter.message { $0.message(3) { $0.text(1, scheme + ref) } }
        let digest = BlobDigest(of: source).description
        let definition = ProtoWriter.message { fields in
            fields.data(1, source)
            fields.message(1) { $0.message(1) { $0.text(1, digest) } }
            // A client takes a definition without metadata for none.
            fields.message(2) { entry in
                entry.text(1, digest)
                entry.data(2, present: [])
            }
        }
        return ProtoWriter.message { response in
            response.message(3) { result in
                result.message(3) { fields in
                    fields.text(1, ref)
                    fields.data(2, definition)
                }
                result.map(10, metadata)
            }
        }
    }
}

package struct GatewayReturn: ProtoMessage {
    /// Why the client gave the build up.
    private(set) var failure: GRPCStatus?

    package init() {}

    package mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        guard field.tag == 2 else { return }
        let status = try field.message(Status.self)
        failure = GRPCStatus(status.code == .ok ? .unknown : status.code, status.message)
    }

    private struct Status: ProtoMessage {
        var code = GRPCStatus.Code.unknown
        var message = ""

        mutating func take(_ field: ProtoField) throws(MalformedMessage) {
            if field.tag == 1 {
                code = GRPCStatus.Code(rawValue: Int(clamping: try field.number() as Int64)) ?? .unknown
            }
            if field.tag == 2 { message = try field.text() }
        }
    }
}

/// `StatFileRequest` and `ReadFileRequest`.
struct FileRequest: ProtoMessage, Sendable {
    private(set) var ref = ""
    private(set) var path = ""

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        if field.tag == 1 { ref = try field.text() }
        if field.tag == 2 { path = try field.text() }
    }
}

enum Capabilities {
    private static let gateway = [
        "solve.base", "return", "returnmap", "proto.refarray", "reference.output", "frontend.inputs",
        "gateway.evaluate",
        "importcaches", "statfile", "readfile",
    ]
    /// Without those of caches, buildx drops `cache-from` and `cache-to` of their types, and no note could be given.
    private static let llb =
        ["exporter.multiple", "exporter.image.attestations", "cache.gha", "cache.s3", "gc.freespacefilter"] + probeOps
    /// A client checks the ops of raw LLB against these before it sends any: for a remote bake file, Dockerfile or policy.
    private static let probeOps =
        ["file.base", "constraints", "platform", "meta.description", "source.http", "source.git"]
        + [
            "fullurl", "keepgitdir", "httpauth", "knownsshhosts", "mountsshsock", "subdir", "checksum",
            "skipsubmodules", "mtime",
            "fetchbycommit",
        ].map { "source.git." + $0 }

    static func pongResponse(_ worker: WorkerInfo) -> [UInt8] {
        ProtoWriter.message { response in
            for (tag, id) in gateway.map({ (UInt64(1), $0) }) + llb.map({ (2, $0) }) {
                response.message(tag) { capability in
                    capability.text(1, id)
                    capability.flag(2, true)
                }
            }
            // The client shows the reason of a disabled capability.
            response.message(1) { capability in
                capability.text(1, "gateway.exec")
                capability.text(5, Refusal.debugger)
            }
            response.message(3, worker.write)
        }
    }
}

// A remote client that keeps what it is sent, and short ways to write its requests.
import DockerOutputs
import Foundation
import Images
import Linux
import Synchronization
import SystemPackage
import Testing

final class RecordingClient: OutputClient {
    struct Delivery {
        let path: FilePath
        let exporter: Int
        var metadata: [String: String] = [:]
        var archive: [UInt8] = []
        /// `PATH MODE MTIME` for all that a directory holds.
        var listing: [String] = []
        var texts: [String: String] = [:]
    }

    struct Gone: Error {}

    private let received = Mutex<[Delivery]>([])
    private let fails: Bool

    init(fails: Bool = false) { self.fails = fails }

    var deliveries: [Delivery] { received.withLock { $0 } }

    func send(file: FilePath, to exporter: Int, metadata: [String: String]) async throws {
        let bytes = Array(try Data(contentsOf: URL(filePath: file.string)))
        try keep(Delivery(path: file, exporter: exporter, metadata: metadata, archive: bytes))
    }

    func send(directory: FilePath, to exporter: Int) async throws {
        var delivery = Delivery(path: directory, exporter: exporter)
        for name in try FileManager.default.subpathsOfDirectory(atPath: directory.string).sorted() {
            let path = directory.appending(name).string
            let status = try #require(try Kernel.status(FileName(path), at: Kernel.workingDirectory))
            delivery.listing.append("\(name) \(String(status.permissions, radix: 8)) \(status.modified.seconds)")
            if status.kind == .regular { delivery.texts[name] = try String(contentsOfFile: path, encoding: .utf8) }
        }
        try keep(delivery)
    }

    func send(blob: Descriptor, read: @escaping @Sendable (Int64, Int) throws -> [UInt8]) throws {
        try keep(Delivery(path: FilePath("\(blob.digest)"), exporter: 0, archive: read(0, Int(blob.size) + 1)))
    }

    private func keep(_ delivery: Delivery) throws {
        received.withLock { $0.append(delivery) }
        if fails { throw Gone() }
    }
}

func exporter(_ type: String, _ attributes: [String: String] = [:]) -> ClientExporter {
    var exporter = ClientExporter()
    exporter.type = type
    exporter.attributes = attributes
    return exporter
}

let amd64 = Platform(os: "linux", architecture: "amd64")
let arm64 = Platform(os: "linux", architecture: "arm64")
let defaultProvenance = ["attest:provenance": "mode=min,inline-only=true"]
let explicitProvenance = ["attest:provenance": "type=provenance,mode=min"]

func buildFacts(_ options: [String: String] = [:]) -> BuildFacts {
    var facts = BuildFacts(builderPlatform: amd64)
    facts.ref = "ref1"
    facts.options = options
    facts.startedAt = 1_700_000_000_000
    facts.finishedAt = 1_700_000_001_500
    return facts
}

/// The text at a path of keys and array indices in a JSON document.
func jsonText(_ bytes: some Sequence<UInt8>, _ path: String...) throws -> String? {
    var value: Any? = try JSONSerialization.jsonObject(with: Data(bytes))
    for step in path {
        value = Int(step).map { (value as? [Any])?.dropFirst($0).first } ?? (value as? [String: Any])?[step]
    }
    return value as? String
}

// The bytes of every message as they are now. A change after a release needs a new `MeshVersion.current`.
import Digests
import Foundation
import FuzzTargets
import MeshProtocol
import RPC
import TestSupport
import Testing

@Suite struct `Golden messages` {
    private static let file = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "Inputs/messages-1.txt")

    private static let messages =
        GoldenMessages.all + GoldenMessages.records + GoldenMessages.caches + GoldenMessages.offers
        + GoldenMessages.fingerprints
        + GoldenMessages.remoteCache + GoldenMessages.listedLayers + GoldenMessages.stepRecords
        + GoldenMessages.frames + GoldenMessages.scopes + GoldenMessages.registries

    /// Name and bytes of each line.
    private static func lines() throws -> [(name: String, bytes: [UInt8])] {
        try String(contentsOf: file, encoding: .utf8).split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ")
            guard words.count == 2 else { return nil }
            let digits = Array(words[1].utf8)
            let bytes = stride(from: 0, to: digits.count, by: 2).compactMap {
                UInt8(String(decoding: digits[$0..<$0 + 2], as: UTF8.self), radix: 16)
            }
            return (String(words[0]), bytes)
        }
    }

    @Test func `have the bytes that they had`() throws {
        let bytes = Dictionary(uniqueKeysWithValues: try Self.lines())
        for (name, message) in Self.messages {
            #expect(bytes[name] == message.encoded, "\(name) \(Hexadecimal.text(message.encoded))")
        }
        #expect(bytes.count == Self.messages.count)
    }

    @Test func `are read, and are written again as they were`() throws {
        let bytes = Dictionary(uniqueKeysWithValues: try Self.lines())
        for (name, message) in Self.messages {
            #expect(try Self.again(message, bytes[name] ?? []) == bytes[name], "\(name)")
        }
    }

    private static func again<Value: Message>(_ like: Value, _ bytes: [UInt8]) throws -> [UInt8] {
        try Value(encoded: bytes).encoded
    }
    // MARK: Nothing is forgotten

    @Test func `hold every type that the sources declare as a message`() throws {
        let declared = try Self.declaredMessages()
        #expect(declared.count > 50, "the sources were not found")
        let golden = Self.messages.reduce(into: Set<String>()) { $0.formUnion(Self.types(in: $1.1)) }
        #expect(declared.subtracting(golden).sorted() == [], "without golden bytes")
    }

    @Test func `are read by the fuzzer, too`() {
        let fuzzed = Set(MessageReaders.all.map { ObjectIdentifier($0) })
        for (name, message) in GoldenMessages.all + GoldenMessages.records + GoldenMessages.caches
            + GoldenMessages.offers + GoldenMessages.fingerprints + GoldenMessages.registries.prefix(3)
        {
            #expect(fuzzed.contains(ObjectIdentifier(type(of: message))), "\(name) is not in MessageReaders")
        }
    }

    /// Names without those of outer types. A private one is a part of another in its file, whose bytes have it.
    private static func declaredMessages() throws -> Set<String> {
        let sources = URL(filePath: SourceRoot.path + "/Sources")
        let paths = FileManager.default.enumerator(atPath: sources.path())?.allObjects as? [String] ?? []
        var names: Set<String> = []
        for path in paths where path.hasSuffix(".swift") {
            let text = try String(contentsOf: sources.appending(path: path), encoding: .utf8)
            for line in text.split(separator: "\n") where line.contains("Message") && !line.contains("private ") {
                guard let found = line.firstMatch(of: /(?:extension|struct|enum|class) ([\w.]+): ([\w ,.]+)/) else {
                    continue
                }
                let protocols = found.2.split { !$0.isLetter && !$0.isNumber }
                guard protocols.contains("Message") else { continue }
                names.formUnion(found.1.split(separator: ".").suffix(1).map(String.init))
            }
        }
        return names
    }

    /// Names of the types of a value and of all that it holds.
    private static func types(in value: Any) -> Set<String> {
        Mirror(reflecting: value).children.reduce(into: ["\(type(of: value))"]) { $0.formUnion(types(in: $1.value)) }
    }
}

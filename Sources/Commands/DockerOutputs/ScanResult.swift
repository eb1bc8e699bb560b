// Reads the statements that an SBOM scanner has written.

import FoundationEssentials
import Images
import Publishing
import Stages

enum ScanResult {
    private struct Header: Decodable {
        struct Predicate: Decodable { let spdxVersion: String? }

        let predicateType: String
        let predicate: Predicate
    }

    static let nothingWritten = PublishingError(
        "--sbom: the scanner wrote no file to \(SBOMScanner.destination): use another generator")
    private static let predicateType = "https://spdx.dev/Document"
    /// Of all files of one platform.
    private static let bytesMax = 512 << 20

    /// The image's own comes first: clients take that one for the SBOM, and the others for additions.
    static func statements(in tree: WrittenTree) throws -> [Statement] {
        let files = try tree.files(in: SBOMScanner.destination, bytesMax: bytesMax)
        guard !files.isEmpty else { throw nothingWritten }
        func rank(_ name: String) -> (Int, String) { (name.hasPrefix("sbom.") ? 0 : 1, name) }
        return try files.sorted { rank($0.name) < rank($1.name) }.map { try statement($0.bytes, named: $0.name) }
    }

    static func statement(_ bytes: [UInt8], named name: String) throws -> Statement {
        guard (try? JSONDecoder().decode(Header.self, from: Data(bytes)))?.predicateType == predicateType,
            let predicate = predicate(in: bytes)
        else {
            throw PublishingError(
                "--sbom: the scanner's file \(name) is no in-toto statement with the predicate \(predicateType): use another generator"
            )
        }
        return Statement(fileName: name, predicateType: predicateType, predicate: .encoded(predicate))
    }

    /// The text of the member `predicate` of a valid JSON object. Decoding and encoding it would change its numbers, and take
    /// many times its size in memory.
    private static func predicate(in bytes: [UInt8]) -> ArraySlice<UInt8>? {
        var depth = 0
        var index = 0
        var start = 0
        // The last string at the top level, which is the key when an object begins.
        var key: ArraySlice<UInt8> = []
        while index < bytes.count {
            switch Unicode.Scalar(bytes[index]) {
            case "\"":
                let first = index + 1
                index = first
                while index < bytes.count, bytes[index] != UInt8(ascii: "\"") {
                    index += bytes[index] == UInt8(ascii: "\\") ? 2 : 1
                }
                if depth == 1 { key = bytes[first..<min(index, bytes.count)] }
            case "{", "[":
                depth += 1
                if depth == 2 { start = index }
            case "}", "]":
                depth -= 1
                if depth == 1, key.elementsEqual("predicate".utf8) { return bytes[start...index] }
            default: break
            }
            index += 1
        }
        return nil
    }
}

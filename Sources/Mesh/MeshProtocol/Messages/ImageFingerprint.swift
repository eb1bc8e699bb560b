// The inputs of one build of an image, as names and hashes (MeshInternals.md#fingerprints).

import Digests
package import RPC

package struct ImageFingerprint: Equatable, Sendable {
    /// In the order in which a cause lists changes.
    package enum Kind: UInt8, Sendable { case instruction = 1, base, argument, variable, setting, file }

    package struct Value: Hashable, Sendable {
        package let kind: ImageFingerprint.Kind
        package let name: String
        /// Short, so that it tells little of a random secret. One change in 65,536 goes unnamed for that.
        package let hash: UInt16
    }

    package struct Step: Equatable, Sendable {
        /// Hashes of the cache key, of the instruction as written, of its keyword, and of its Dockerfile stage's name.
        package var key: UInt64
        package var text: UInt64
        package var keyword: UInt64
        package var scope: UInt64
        package var parent: Int?
        /// The earlier steps that its key depends on.
        package var inputs: [Int]
        package var values: [Value]

        package init(
            key: UInt64, text: UInt64, keyword: UInt64 = 0, scope: UInt64 = 0, parent: Int? = nil, inputs: [Int] = [],
            values: [Value] = []
        ) {
            self.key = key
            self.text = text
            self.keyword = keyword
            self.scope = scope
            self.parent = parent
            self.inputs = inputs
            self.values = values
        }
    }

    /// Raise it when the same inputs get other hashes or names: another format is not read.
    private static let format: UInt64 = 1
    /// The most that an encoded `FileHashes` takes beside its entries.
    private static let listBytes = 16

    /// Empty where it is not known.
    package let commit: String
    package let build: String
    /// Unix milliseconds.
    package let time: Int64
    package var steps: [Step] = []
    package var files: [FileHashes]

    package init(commit: String = "", build: String = "", time: Int64 = 0, steps: [Step], files: [FileHashes] = []) {
        self.commit = commit
        self.build = build
        self.time = time
        self.steps = steps
        self.files = files
    }

    package static func hash(_ words: [String]) -> UInt64 {
        var fields = FieldWriter()
        fields.texts(1, words)
        return BlobDigest(of: fields.bytes).rawBytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Nil when the steps alone are too large. Builds that differ only in files are one variant.
    package var stored: StoredFingerprint? {
        var bounded = self
        bounded.files = []
        var left = StoredFingerprint.bytesMax - bounded.encoded.count - files.count * Self.listBytes
        guard left >= 0 else { return nil }
        // Short lists leave their share to the long ones.
        for list in files.sorted(by: { $0.entries.count < $1.entries.count }) {
            let summary = list.summary(bytesMax: left / (files.count - bounded.files.count))
            guard summary.byteCount <= left else { continue }
            left -= summary.byteCount
            bounded.files.append(summary)
        }
        let variant = ImageFingerprint(steps: steps.map { Step(key: 0, text: $0.text, values: $0.values) })
        return StoredFingerprint(variant: Mixing.hash(variant.encoded), bytes: bounded.encoded)
    }
}

/// Steps share most of their variables, so they refer to a table of values.
extension ImageFingerprint: Message {
    package func write(to fields: inout FieldWriter) {
        var numbers: [Value: Int] = [:]
        fields.number(1, Self.format)
        fields.text(2, commit)
        fields.text(3, build)
        fields.signed(4, time)
        for value in steps.lazy.flatMap(\.values) where numbers[value] == nil {
            numbers[value] = numbers.count
            fields.message(5, value)
        }
        fields.messages(6, steps.map { StoredStep(step: $0, values: $0.values.compactMap { numbers[$0] }) })
        fields.messages(7, files)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        guard try fields.number(1, "format") == Self.format else { throw MessageError("format", .outOfRange) }
        commit = try fields.text(2, "commit")
        build = try fields.text(3, "build")
        time = try fields.signed(4, "time")
        let values: [Value] = try fields.messages(5, "values")
        for stored in try fields.messages(6, "steps", as: StoredStep.self) {
            guard stored.values.allSatisfy(values.indices.contains) else { throw MessageError("steps", .outOfRange) }
            steps.append(stored.step)
            steps[steps.count - 1].values = stored.values.map { values[$0] }
        }
        files = try fields.messages(7, "files")
    }
}

extension ImageFingerprint.Value: Message {
    package init(_ kind: ImageFingerprint.Kind, _ name: String, _ words: [String]) {
        self.init(kind: kind, name: name, hash: UInt16(truncatingIfNeeded: ImageFingerprint.hash([name] + words)))
    }

    package func write(to fields: inout FieldWriter) {
        fields.count(1, kind.rawValue)
        fields.text(2, name)
        fields.count(3, hash)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        kind = try fields.choice(1, "kind")
        name = try fields.text(2, "name")
        hash = try fields.count(3, "hash")
    }
}

private struct StoredStep: Message {
    let step: ImageFingerprint.Step
    let values: [Int]

    init(step: ImageFingerprint.Step, values: [Int]) {
        self.step = step
        self.values = values
    }

    func write(to fields: inout FieldWriter) {
        for (tag, hash) in zip(1..., [step.key, step.text, step.keyword, step.scope]) { fields.number(tag, hash) }
        fields.count(5, present: step.parent.map { Int64($0) })
        fields.data(6, Self.packed(step.inputs))
        fields.data(7, Self.packed(values))
    }

    init(from fields: inout FieldReader) throws(MessageError) {
        step = ImageFingerprint.Step(
            key: try fields.number(1, "key"), text: try fields.number(2, "text"),
            keyword: try fields.number(3, "keyword"),
            scope: try fields.number(4, "scope"), parent: try fields.optionalCount(5, "parent", as: Int.self),
            inputs: Self.unpacked(try fields.data(6, "inputs", max: StoredFingerprint.bytesMax)))
        values = Self.unpacked(try fields.data(7, "values", max: StoredFingerprint.bytesMax))
    }

    /// Two bytes each: a fingerprint with more steps or values is too large to be stored.
    private static func packed(_ numbers: [Int]) -> [UInt8] {
        numbers.flatMap { [UInt8(truncatingIfNeeded: $0 >> 8), UInt8(truncatingIfNeeded: $0)] }
    }

    private static func unpacked(_ bytes: [UInt8]) -> [Int] {
        stride(from: 1, to: bytes.count, by: 2).map { Int(bytes[$0 - 1]) << 8 | Int(bytes[$0]) }
    }
}

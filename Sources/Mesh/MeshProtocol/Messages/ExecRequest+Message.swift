// A stage order and its result as messages.
import Digests
import Images
package import RPC
import Reports
package import Stages
import Tasks

extension ExecRequest: Message {
    package func write(to fields: inout FieldWriter) {
        fields.message(1, stage)
        fields.message(2, title)
        fields.digest(3, digest)
        fields.message(4, work)
        fields.message(5, parent)
        fields.messages(6, sources.sorted { $0.key < $1.key }.map { SourceContent($0.key, $0.value) })
        fields.flag(7, isRemembered)
        fields.message(8, origins)
        fields.messages(9, awaited)
        fields.flag(10, ignoresCache)
        fields.count(12, introspection?.rawValue ?? 0)
        fields.messages(13, cacheNeeds)
        fields.digest(14, cacheSalt)
        fields.flag(15, isFinal)
        fields.count(16, refreshedAt)
        fields.flag(17, hasCacheImports)
        fields.flag(18, skipsRemoteCache)
        taint.write(to: &fields, at: 19)
        fields.digests(21, layerOrigins.base.sorted())
        fields.digests(22, layerOrigins.contexts.sorted())
        fields.messages(23, layerOrigins.awaitedContexts.sorted())
        fields.digest(24, invocation)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let stage: StageIndex = try fields.message(1, "stage")
        let title: StageTitle = try fields.message(2, "title")
        let digest = try fields.optionalStageDigest(3, "digest")
        let work: StageWork = try fields.message(4, "work")
        let parent: StageContent = try fields.message(5, "parent")
        var sources: [StageIndex: StageContent] = [:]
        for source in try fields.messages(6, "sources", as: SourceContent.self) {
            guard sources.updateValue(source.content, forKey: source.stage) == nil else {
                throw MessageError("sources", .repeated)
            }
        }
        self.init(
            stage: stage, title: title, digest: digest, work: work, parent: parent, sources: sources,
            isRemembered: try fields.flag(7, "isRemembered"), origins: try fields.optionalMessage(8, "origins"),
            awaited: try fields.messages(9, "awaited", max: Manifest.layersMax))
        ignoresCache = try fields.flag(10, "ignoresCache")
        introspection = Introspection(rawValue: try fields.count(12, "introspection"))
        cacheNeeds = try fields.messages(13, "cacheNeeds", max: CacheMountNeed.countMax)
        cacheSalt = try fields.optionalBlobDigest(14, "cacheSalt")
        isFinal = try fields.flag(15, "isFinal")
        refreshedAt = try fields.count(16, "refreshedAt")
        hasCacheImports = try fields.flag(17, "hasCacheImports")
        skipsRemoteCache = try fields.flag(18, "skipsRemoteCache")
        taint = try StepTaint(from: &fields, at: 19)
        layerOrigins.base = Set(try fields.blobDigests(21, "baseLayers"))
        layerOrigins.contexts = Set(try fields.blobDigests(22, "contextLayers"))
        layerOrigins.awaitedContexts = Set(try fields.messages(23, "awaitedContexts", as: StageIndex.self))
        invocation = try fields.optionalBlobDigest(24, "invocation")
    }
}

extension AwaitedLayer: Message {
    package func write(to fields: inout FieldWriter) {
        fields.message(1, maker)
        fields.message(2, source)
        fields.count(3, below)
        fields.count(4, present: line.map(Int64.init))
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let maker: StageIndex = try fields.message(1, "maker")
        let source: StageIndex? = try fields.optionalMessage(2, "source")
        let below: Int = try fields.count(3, "below")
        guard (0...Manifest.layersMax).contains(below) else { throw MessageError("below", .outOfRange) }
        self.init(maker: maker, source: source, below: below, line: try fields.optionalCount(4, "line"))
    }
}

extension StepOrigins: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, present: platform)
        fields.texts(2, below.map(\.messageText))
        fields.messages(3, sources.sorted { $0.key < $1.key }.map { SourceWords($0.key, $0.value) })
        fields.digest(4, salt)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let platform = try fields.optionalText(1, "platform", max: WireName.nodeBytesMax)
        let below = try fields.texts(2, "below").map(DigestWord.text)
        var sources: [StageIndex: [DigestWord]] = [:]
        for source in try fields.messages(3, "sources", as: SourceWords.self) {
            guard sources.updateValue(source.words, forKey: source.stage) == nil else {
                throw MessageError("sources", .repeated)
            }
        }
        let salt = try fields.optionalBlobDigest(4, "salt")
        self.init(platform: platform, below: below, sources: sources, salt: salt)
        guard isWellFormed else { throw MessageError("origins", .invalid("include an invalid digest")) }
    }
}

extension DigestWord {
    /// Orders come with every word filled in.
    fileprivate var messageText: String { if case .text(let text) = self { text } else { "" } }
}

private struct SourceWords: Message {
    let stage: StageIndex
    let words: [DigestWord]

    init(_ stage: StageIndex, _ words: [DigestWord]) {
        self.stage = stage
        self.words = words
    }

    func write(to fields: inout FieldWriter) {
        fields.message(1, stage)
        fields.texts(2, words.map(\.messageText))
    }

    init(from fields: inout FieldReader) throws(MessageError) {
        self.init(try fields.message(1, "stage"), try fields.texts(2, "words").map(DigestWord.text))
    }
}

private struct SourceContent: Message {
    let stage: StageIndex
    let content: StageContent

    init(_ stage: StageIndex, _ content: StageContent) {
        self.stage = stage
        self.content = content
    }

    func write(to fields: inout FieldWriter) {
        fields.message(1, stage)
        fields.message(2, content)
    }

    init(from fields: inout FieldReader) throws(MessageError) {
        self.init(try fields.message(1, "stage"), try fields.message(2, "content"))
    }
}

extension StageResult: Message {
    package func write(to fields: inout FieldWriter) {
        fields.message(1, layer)
        fields.text(2, present: pulledFrom?.rawValue)
        fields.count(3, duration.nanoseconds)
        fields.message(4, statement)
        fields.flag(5, isCached)
        fields.count(6, peakMemory)
        fields.digest(7, cacheWrite)
        fields.count(8, cacheMoveTime)
        fields.message(9, record)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let layer: LayerID? = try fields.optionalMessage(1, "layer")
        let source = try fields.optionalText(2, "pulledFrom", max: WireName.nodeBytesMax)
        let nanoseconds: Int64 = try fields.count(3, "duration")
        self.init(
            layer: layer, pulledFrom: source.flatMap(BaseSource.init(rawValue:)), duration: .nanoseconds(nanoseconds),
            statement: try fields.optionalMessage(4, "statement"), isCached: try fields.flag(5, "isCached"))
        peakMemory = try fields.count(6, "peakMemory")
        cacheWrite = try fields.optionalBlobDigest(7, "cacheWrite")
        cacheMoveTime = try fields.count(8, "cacheMoveTime")
        record = try fields.optionalMessage(9, "record")
        guard record == nil || record?.layer == layer else {
            throw MessageError("record", .invalid("names another layer than the result"))
        }
    }
}

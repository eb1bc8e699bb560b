// libyaml's event parser: text → events as Swift values.
import CYAML

// Safety: the parser and its input live at fixed addresses that this object owns; an event is copied before it is freed.
@safe final class EventParser {
    enum Event {
        case scalar(YAMLValue.Scalar, anchor: String?)
        case alias(String)
        case collectionStart(YAMLValue.Node.Kind, anchor: String?)
        case collectionEnd
        case documentStart
        case documentEnd
        case streamStart
        case streamEnd
    }

    private let text: String
    private let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    private let input: UnsafeMutableBufferPointer<UInt8>

    init(_ text: String) throws(YAMLError) {
        self.text = text
        // libyaml asserts that its input has an address, also when it is empty.
        unsafe input = .allocate(capacity: text.utf8.count + 1)
        _ = unsafe input.initialize(fromContentsOf: text.utf8)
        guard unsafe yaml_parser_initialize(parser) == 1 else { throw .outOfMemory }
        // No encoding is set: libyaml would then count a byte order mark as a column of indentation.
        unsafe yaml_parser_set_input_string(parser, input.baseAddress, text.utf8.count)
    }

    deinit {
        unsafe yaml_parser_delete(parser)
        unsafe parser.deallocate()
        unsafe input.deallocate()
    }

    func next() throws(YAMLError) -> (event: Event, mark: YAMLMark) {
        var raw = unsafe yaml_event_t()
        guard unsafe weft_yaml_parse(parser, &raw) == 1 else { throw failure }
        defer { unsafe yaml_event_delete(&raw) }
        let event = unsafe Self.event(raw)
        let mark = unsafe YAMLMark(raw.start_mark)
        if case .collectionStart = event, unsafe weft_yaml_scanner_depth(parser) >= YAMLValue.depthMax {
            throw .tooDeep(mark)
        }
        return (event, mark)
    }

    private static func event(_ raw: yaml_event_t) -> Event {
        switch unsafe raw.type {
        case YAML_SCALAR_EVENT: unsafe .scalar(scalar(raw), anchor: string(raw.data.scalar.anchor))
        case YAML_ALIAS_EVENT: unsafe .alias(string(raw.data.alias.anchor) ?? "")
        case YAML_SEQUENCE_START_EVENT:
            unsafe .collectionStart(.sequence, anchor: string(raw.data.sequence_start.anchor))
        case YAML_MAPPING_START_EVENT: unsafe .collectionStart(.mapping, anchor: string(raw.data.mapping_start.anchor))
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: .collectionEnd
        case YAML_DOCUMENT_START_EVENT: .documentStart
        case YAML_DOCUMENT_END_EVENT: .documentEnd
        case YAML_STREAM_START_EVENT: .streamStart
        default: .streamEnd
        }
    }

    private static func scalar(_ raw: yaml_event_t) -> YAMLValue.Scalar {
        let scalar = unsafe raw.data.scalar
        // By length: `"\0"` is a valid scalar.
        let bytes = unsafe UnsafeBufferPointer(start: scalar.value, count: scalar.length)
        var text = unsafe String(decoding: bytes, as: UTF8.self)
        // A template may insert the text of a file that begins with a byte order mark; stage digests omit the mark.
        if text.unicodeScalars.first == "\u{FEFF}" { text.unicodeScalars.removeFirst() }
        let tag = unsafe scalar.quoted_implicit == 1 ? YAMLValue.Scalar.stringTag : string(scalar.tag) ?? ""
        return YAMLValue.Scalar(text: text, isPlain: unsafe scalar.style == YAML_PLAIN_SCALAR_STYLE, tag: tag)
    }

    private static func string(_ bytes: UnsafeMutablePointer<UInt8>?) -> String? {
        guard let bytes = unsafe bytes else { return nil }
        return unsafe String(cString: bytes)
    }

    private var failure: YAMLError {
        let state = unsafe parser.pointee
        // Only a failed allocation has no description.
        guard let description = unsafe state.problem else { return .outOfMemory }
        var problem = unsafe String(cString: description)
        if unsafe state.error == YAML_READER_ERROR {
            let before = String(decoding: text.utf8.prefix(unsafe state.problem_offset), as: UTF8.self)
            return .character(problem: problem, line: 1 + before.count(where: \.isNewline))
        }
        if let context = unsafe state.context { problem = unsafe String(cString: context) + ", " + problem }
        return .syntax(problem: problem, YAMLMark(unsafe state.problem_mark))
    }
}

extension YAMLMark {
    fileprivate init(_ mark: yaml_mark_t) { self.init(line: mark.line + 1, column: mark.column + 1) }
}

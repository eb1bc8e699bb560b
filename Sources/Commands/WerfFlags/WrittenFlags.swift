// Splits a command's arguments as werf's parser (pflag) does, and respells them for ArgumentParser.
import CommandSupport

struct WrittenFlags {
    struct Item {
        /// Nil for an operand, or a flag that is left to the parser.
        var flag: WerfFlag?
        /// Of a flag that takes one.
        var value: String?
        /// For the parser. Empty for an empty value, and for a boolean that is off by default and written as false.
        var words: [String]
    }

    private(set) var items: [Item] = []
    private var rest: ArraySlice<String>
    private let lookUp: (String) -> WerfFlag?

    /// - Parameter lookUp: the flag with this name or alias.
    init(_ arguments: [String], lookUp: @escaping (String) -> WerfFlag?) throws {
        let flags = arguments.prefix { $0 != "--" }
        rest = flags
        self.lookUp = lookUp
        while let word = rest.popFirst() { try read(word) }
        items.append(Item(words: Array(arguments[flags.endIndex...])))
    }

    /// `--name=value`, `-n=value` or `-nvalue`. By bytes, as a value may begin with a combining mark.
    static func split(_ word: String) -> (name: String, value: String?) {
        let bytes = word.utf8[...]
        let name = bytes.starts(with: "--".utf8) ? bytes.prefix { $0 != UInt8(ascii: "=") } : bytes.prefix(2)
        let tail = bytes[name.endIndex...]
        let value = tail.first == UInt8(ascii: "=") ? tail.dropFirst() : tail
        return (String(decoding: name, as: UTF8.self), tail.isEmpty ? nil : String(decoding: value, as: UTF8.self))
    }

    private mutating func read(_ word: String) throws {
        guard word.hasPrefix("-") else { return items.append(Item(words: [word])) }
        let (name, value) = Self.split(word)
        if let flag = lookUp(name) {
            if flag.kind.takesValue { return try readValue(of: flag, joined: value) }
            guard let value else { return set(flag, true) }
            // Without `=`, the word is a group of short flags, which the parser reads.
            if word.contains("=") { return set(flag, try BooleanText.parse(value, of: name)) }
        } else if word.hasPrefix("--no-"), let flag = lookUp("--" + word.dropFirst(5)), flag.kind.hasInverse {
            return set(flag, false)
        }
        items.append(Item(words: [word]))
    }

    /// The last value counts.
    private mutating func set(_ flag: WerfFlag, _ isOn: Bool) {
        items.removeAll { $0.flag?.name == flag.name }
        let off = flag.kind.hasInverse ? ["--no-" + flag.name.dropFirst(2)] : []
        items.append(Item(flag: flag, words: isOn ? [flag.name] : off))
    }

    private mutating func readValue(of flag: WerfFlag, joined: String?) throws {
        guard let value = joined ?? rest.popFirst() else { return items.append(Item(flag: flag, words: [flag.name])) }
        // In `--tmp-dir $UNSET --dry-run` pflag takes --dry-run as the value. ArgumentParser refuses that, except for
        // an option that is declared `.unconditional`.
        let isFlag = joined == nil && (value.hasPrefix("--") || value.hasPrefix("-") && lookUp(value) != nil)
        if isFlag, flag.treatment == .ignored, lookUp(Self.split(value).name) != nil {
            throw UsageError("\(flag.name) needs a value, and another flag follows it: write \(flag.name)=VALUE")
        }
        let joins = joined != nil || value.hasPrefix("-") && !isFlag
        let words = joins ? [flag.name + "=" + value] : [flag.name, value]
        items.append(Item(flag: flag, value: value, words: value.isEmpty ? [] : words))
    }
}

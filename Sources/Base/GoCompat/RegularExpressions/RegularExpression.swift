// Regular expressions in RE2's syntax and meaning: leftmost-first, in time linear in the text (Pike's machine).

package struct RegularExpressionError: Error, Sendable, CustomStringConvertible {
    package let description: String
}

package struct RegularExpression: Sendable {
    enum Instruction: Sendable {
        case scalar(RegularExpressionClass)
        /// The first way is preferred.
        case split(Int, Int)
        case jump(Int)
        case save(Int)
        case assert(Assertion)
        case match
    }

    enum Assertion: Sendable {
        case textStart
        case textEnd
        case lineStart
        case lineEnd
        case wordBoundary
        case noWordBoundary
    }

    let program: [Instruction]
    /// Two positions for each group, the whole match first.
    let slots: Int
    package let groupNames: [String: Int]
    /// Every way through the program begins with `^`: matches begin where the text does.
    private let isAnchored: Bool
    /// Every match begins with a scalar of one of these; nil when a match may be empty.
    private let firstScalars: FirstScalars?

    /// What one scalar of a text may cost: each instruction looks at it, and may copy the positions of all groups.
    package var workPerScalar: Int { program.count * (1 + slots / 16) }

    package init(_ pattern: String) throws(RegularExpressionError) {
        var compiler = RegularExpressionCompiler()
        var parser = RegularExpressionParser(pattern)
        let tree = try parser.parse()
        try compiler.compile(tree)
        program = compiler.program
        isAnchored = Self.isAnchored(program)
        firstScalars = isAnchored ? nil : Self.firstScalars(program).map(FirstScalars.init)
        slots = 2 * (parser.groups + 1)
        groupNames = parser.groupNames
    }

    private static func isAnchored(_ program: [Instruction]) -> Bool {
        var pending = [0]
        var seen: Set<Int> = []
        while let index = pending.popLast() {
            guard seen.insert(index).inserted else { continue }
            switch program[index] {
            case .assert(.textStart): break
            case .save, .assert: pending.append(index + 1)
            case .jump(let target): pending.append(target)
            case .split(let preferred, let other): pending += [preferred, other]
            case .scalar, .match: return false
            }
        }
        return true
    }

    private static func firstScalars(_ program: [Instruction]) -> [RegularExpressionClass]? {
        var classes: [RegularExpressionClass] = []
        var pending = [0]
        var seen: Set<Int> = []
        while let index = pending.popLast() {
            guard seen.insert(index).inserted else { continue }
            switch program[index] {
            case .save, .assert: pending.append(index + 1)
            case .jump(let target): pending.append(target)
            case .split(let preferred, let other): pending += [preferred, other]
            case .scalar(let wanted): classes.append(wanted)
            case .match: return nil
            }
        }
        return classes
    }

    /// Whether `\w` matches it; group names consist of these.
    package static func isWord(_ scalar: Unicode.Scalar) -> Bool { RegularExpressionClass.word.contains(scalar) }

    /// Anywhere in the text.
    package func hasMatch(in text: String) -> Bool {
        firstMatch(in: Array(text.unicodeScalars), from: 0) != nil
    }

    package func firstMatch(in text: [Unicode.Scalar], from start: Int) -> [Int?]? {
        search(in: text, from: start).match
    }

    /// Positions of the groups in the leftmost match at or after `start` (nil for groups that took no part), and how
    /// many scalars were looked at.
    private func search(in text: [Unicode.Scalar], from start: Int) -> (match: [Int?]?, scanned: Int) {
        var current = ThreadList(program.count)
        var next = ThreadList(program.count)
        var best: [Int?]?
        let unset = [Int?](repeating: nil, count: slots)
        var position = start
        while position <= text.count {
            if best == nil, current.threads.isEmpty, let firstScalars {
                let from = position
                while position < text.count, !firstScalars.contains(text[position]) {
                    position += 1
                }
                // What the list has seen belongs to the position that was left.
                if position > from { current.clear() }
            }
            if best == nil {
                add(0, unset, at: position, in: text, to: &current)
            }
            // With none, an assertion failed here: it may hold further on, unless it is `^`.
            if current.threads.isEmpty, best != nil || isAnchored && position > 0 { break }
            let scalar = position < text.count ? text[position] : nil
            for thread in current.threads {
                if case .match = program[thread.instruction] {
                    best = thread.slots
                    break
                }
                if case .scalar(let wanted) = program[thread.instruction], let scalar, wanted.contains(scalar) {
                    add(thread.instruction + 1, thread.slots, at: position + 1, in: text, to: &next)
                }
            }
            current.clear()
            swap(&current, &next)
            position += 1
        }
        return (best, position - start + 1)
    }

    private struct FirstScalars: Sendable {
        private let classes: [RegularExpressionClass]
        /// A bit for each ASCII character that may be among them: most of a text is skipped by this alone.
        private var ascii: UInt128 = 0

        init(_ classes: [RegularExpressionClass]) {
            self.classes = classes
            for set in classes {
                if set.foldsCase || set.negated { ascii = .max }
                for range in set.ranges where range.lowerBound < 128 {
                    ascii |= (UInt128.max << range.lowerBound) & (UInt128.max >> (127 - min(range.upperBound, 127)))
                }
            }
        }

        func contains(_ scalar: Unicode.Scalar) -> Bool {
            if scalar.isASCII, (ascii &>> UInt128(scalar.value)) & 1 == 0 { return false }
            return classes.contains { $0.contains(scalar) }
        }
    }

    private struct Thread {
        let instruction: Int
        let slots: [Int?]
    }

    /// In the order of preference; each instruction once.
    private struct ThreadList {
        var threads: [Thread] = []
        var seen: [Bool]
        /// The stack of `add`, kept for its capacity.
        var pending: [Thread] = []

        init(_ count: Int) {
            seen = Array(repeating: false, count: count)
        }

        mutating func clear() {
            threads.removeAll(keepingCapacity: true)
            for index in seen.indices { seen[index] = false }
        }
    }

    /// Follows jumps from an instruction, without recursion, to those that eat a scalar or end the match.
    private func add(
        _ first: Int, _ slots: [Int?], at position: Int, in text: [Unicode.Scalar], to list: inout ThreadList
    ) {
        list.pending.append(Thread(instruction: first, slots: slots))
        while let thread = list.pending.popLast() {
            var instruction = thread.instruction
            var slots = thread.slots
            while !list.seen[instruction] {
                list.seen[instruction] = true
                switch program[instruction] {
                case .jump(let target): instruction = target
                case .split(let preferred, let other):
                    list.pending.append(Thread(instruction: other, slots: slots))
                    instruction = preferred
                case .save(let slot):
                    slots[slot] = position
                    instruction += 1
                case .assert(let assertion): if holds(assertion, at: position, in: text) { instruction += 1 }
                case .scalar, .match: list.threads.append(Thread(instruction: instruction, slots: slots))
                }
            }
        }
    }

    private func holds(_ assertion: Assertion, at position: Int, in text: [Unicode.Scalar]) -> Bool {
        let before = position > 0 ? text[position - 1] : nil
        let after = position < text.count ? text[position] : nil
        func isWord(_ scalar: Unicode.Scalar?) -> Bool { scalar.map(RegularExpressionClass.word.contains) ?? false }
        return switch assertion {
        case .textStart: before == nil
        case .textEnd: after == nil
        case .lineStart: before == nil || before == "\n"
        case .lineEnd: after == nil || after == "\n"
        case .wordBoundary: isWord(before) != isWord(after)
        case .noWordBoundary: isWord(before) == isWord(after)
        }
    }
}

extension RegularExpression {
    /// All matches that don't overlap, at most `limit`; an empty match right after another is left out, as in Go.
    /// Each search is linear, all of them together need not be: `charge` is told the scalars of each and may stop it.
    package func matches<Failure>(
        in text: [Unicode.Scalar], limit: Int = .max, charge: (Int) throws(Failure) -> Void
    ) throws(Failure) -> [[Int?]] {
        var found: [[Int?]] = []
        var position = 0
        var lastEnd = -1
        while position <= text.count, found.count < limit {
            let search = search(in: text, from: position)
            try charge(search.scanned)
            guard let match = search.match, let start = match[0], let end = match[1] else { break }
            if end > start || start != lastEnd { found.append(match) }
            lastEnd = end
            position = end > start ? end : end + 1
        }
        return found
    }
}

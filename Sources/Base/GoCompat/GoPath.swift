// Paths as Go's path/filepath cleans and splits them: the rules that werf's matchers stand on.

/// Paths are bytes: Linux names need not be UTF-8. Nothing here looks at a disk.
package enum GoPath {
    package static let slash = UInt8(ascii: "/")
    private static let dot = UInt8(ascii: ".")
    private static let backslash = UInt8(ascii: "\\")

    /// `filepath.Clean`: no empty, `.` or inner `..` elements; the empty path is `.`.
    package static func clean(_ path: [UInt8]) -> [UInt8] {
        if isClean(path) { return path }
        let isAbsolute = path.first == slash
        var kept: [[UInt8]] = []
        for element in path.split(separator: slash) {
            if element.elementsEqual([dot]) { continue }
            guard element.elementsEqual([dot, dot]) else {
                kept.append(Array(element))
                continue
            }
            if let last = kept.last, last != [dot, dot] {
                kept.removeLast()
            } else if !isAbsolute {
                kept.append([dot, dot])
            }
        }
        let joined = Array(kept.joined(separator: [slash]))
        if isAbsolute { return [slash] + joined }
        return joined.isEmpty ? [dot] : joined
    }

    package static func clean(_ path: String) -> String { isClean(path.utf8) ? path : text(clean(Array(path.utf8))) }

    /// Cleaned and relative to a root at which `..` stops: `/a/../../b/` is `b`; the root itself is `.`.
    package static func belowRoot(_ path: String) -> String {
        if isClean(path.utf8) { return path }
        let cleaned = clean([slash] + path.utf8).dropFirst()
        return cleaned.isEmpty ? "." : text(cleaned)
    }

    /// The elements of a path, without empty ones and `.`; `..` stays.
    package static func split(_ path: String) -> [String] {
        path.utf8.split(separator: slash).map { text($0) }.filter { $0 != "." }
    }

    /// Whether there is nothing to clean, so that the path need not be taken apart: most paths.
    @_specialize(where Path == [UInt8]) @_specialize(where Path == String.UTF8View)
    package static func isClean<Path: Collection<UInt8>>(_ path: Path) -> Bool {
        // Of the element so far: its bytes, and whether all of them are dots.
        var count = 0
        var hasOnlyDots = true
        for byte in path {
            if byte == slash {
                if count == 0 || hasOnlyDots && count <= 2 { return false }
                count = 0
                hasOnlyDots = true
            } else {
                count += 1
                hasOnlyDots = hasOnlyDots && byte == dot
            }
        }
        return count > 2 || count > 0 && !hasOnlyDots
    }

    /// A cleaned path in which the root (`.`, `/`, empty) is the empty path.
    package static func formatted(_ path: String.UTF8View) -> [UInt8] { formatted(Array(path)) }

    package static func formatted(_ path: [UInt8]) -> [UInt8] {
        if path.isEmpty || path == [slash] { return [] }
        let cleaned = clean(path)
        return cleaned == [dot] ? [] : cleaned
    }

    /// Elements of a cleaned path, without the leading slash; a slash after a backslash does not split.
    package static func elements(of path: [UInt8]) -> [[UInt8]] {
        let cleaned = formatted(path)
        let relative = cleaned.first == slash ? cleaned.dropFirst() : cleaned[...]
        var elements: [[UInt8]] = []
        var element: [UInt8] = []
        for byte in relative {
            if byte == slash, element.last != backslash {
                elements.append(element)
                element = []
            } else {
                element.append(byte)
            }
        }
        return relative.isEmpty ? [] : elements + [element]
    }

    package static func joined(_ elements: [[UInt8]]) -> [UInt8] {
        elements.isEmpty ? [] : formatted(Array(elements.joined(separator: [slash])))
    }

    /// True when `path` lies inside `base` and is not `base`; everything lies inside the empty base.
    package static func isStrictlyInside(_ path: [UInt8], base: [UInt8]) -> Bool {
        if base.isEmpty { return !path.isEmpty }
        return path.count > base.count && path[base.count] == slash && path.starts(with: base)
    }

    /// `path` as seen from `base`, both formatted; climbs with `..` when it is not inside.
    package static func relative(_ path: [UInt8], to base: [UInt8]) -> [UInt8] {
        if path == base { return [] }
        if base.isEmpty { return path }
        if isStrictlyInside(path, base: base) { return Array(path.dropFirst(base.count + 1)) }
        let from = elements(of: base)
        let to = elements(of: path)
        let shared = zip(from, to).prefix { $0 == $1 }.count
        let climbs = Array(repeating: [dot, dot], count: from.count - shared)
        return Array((climbs + to.dropFirst(shared)).joined(separator: [slash]))
    }

    /// The directory of a formatted, relative path. That of the root is the root.
    package static func parent(of path: [UInt8]) -> [UInt8] { Array(path[..<(path.lastIndex(of: slash) ?? 0)]) }

    /// The last element of a formatted path.
    package static func name(of path: [UInt8]) -> ArraySlice<UInt8> { path[((path.lastIndex(of: slash) ?? -1) + 1)...] }

    /// All directories above formatted, relative paths, and always the root.
    package static func ancestors(of paths: [[UInt8]]) -> Set<[UInt8]> {
        var found: Set<[UInt8]> = [[]]
        for var path in paths {
            repeat { path = parent(of: path) } while found.insert(path).inserted
        }
        return found
    }

    /// The text of a path for messages; bytes that are not UTF-8 are shown as U+FFFD.
    package static func text(_ path: some Collection<UInt8>) -> String { String(decoding: path, as: UTF8.self) }
}

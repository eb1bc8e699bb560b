// The path of an archive's entry, cleaned as a name below a root.
import GoCompat

enum EntryPath {
    /// Names from the top to the last, without `.`, empty names and the slash in front. `..` takes back the name before
    /// it; nil when it climbs above the top, which only an attack does.
    static func names(_ path: [UInt8]) -> [[UInt8]]? {
        let cleaned = GoPath.formatted(Array(path.drop { $0 == GoPath.slash }))
        let names = cleaned.split(separator: GoPath.slash).map { Array($0) }
        return names.first?.elementsEqual("..".utf8) == true ? nil : names
    }

    static func joined(_ names: some Sequence<[UInt8]>) -> [UInt8] { Array(names.joined(separator: [Directory.slash])) }
}

// Lists the shared libraries of the host's programs.
import Fetching
import Linux

/// `SharedLibraries` holds the paths that glibc's loader resolves for some programs. It omits libraries that are not
/// found.
struct SharedLibraries: Equatable {
    /// Nil when the listing names none.
    private(set) var loader: String?
    /// The paths of the libraries, by the names that programs ask for.
    private(set) var paths: [String: String] = [:]

    private static let listingBytesMax = 1 << 20
    private static let timeout = Duration.seconds(60)

    /// Lines are `NAME => PATH (ADDRESS)`, `NAME => not found`, or `PATH (ADDRESS)` for the loader and what is preloaded.
    init(listing: String, preloaded: [String] = []) {
        for words in listing.split(separator: "\n").map({ $0.split(whereSeparator: \.isWhitespace).map(String.init) }) {
            if words.count == 4, words[1] == "=>", words[2].hasPrefix("/") {
                if words[0].hasPrefix("/") { loader = words[2] } else { paths[words[0]] = words[2] }
            } else if words.count == 2, words[0].hasPrefix("/"), !preloaded.contains(words[0]) {
                loader = words[0]
            }
        }
    }

    /// Lists the libraries of a dynamically linked program, and of the shared objects that it will open.
    static func of(_ program: String, opening objects: [String]) async throws -> SharedLibraries {
        let environment = ["LD_TRACE_LOADED_OBJECTS=1", "LD_PRELOAD=" + objects.joined(separator: ":")]
        let listing = try await output(of: Command([program], environment: environment, .ownGroup))
        return SharedLibraries(listing: listing ?? "", preloaded: objects)
    }

    /// False for what the loader cannot start: a script, or a statically linked program.
    mutating func add(program: String) async throws -> Bool {
        guard let loader,
            let listing = try await Self.output(of: Command([loader, "--list", program], environment: [], .ownGroup))
        else { return false }
        let others = SharedLibraries(listing: listing).paths
        paths.merge(others) { known, _ in known }
        return !others.isEmpty
    }

    private static func output(of command: Command) async throws -> String? {
        do {
            let answer = try await command.output(bytesMax: listingBytesMax, timeout: timeout)
            return answer.status.code == 0 ? String(decoding: answer.bytes, as: UTF8.self) : nil
        } catch let error as CommandError {
            throw BuildingError("cannot list the libraries of \(command.arguments.last ?? ""): \(error)")
        }
    }
}

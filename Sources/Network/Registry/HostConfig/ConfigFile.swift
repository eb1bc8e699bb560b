// Reads a configuration file of Docker or podman, which need not exist.
import HTTPClient
import Linux
import SystemPackage

enum ConfigFile {
    static let bytesMax = 1 << 20

    /// Nil when there is no such file. Unless `mayBlock`, a pipe is not waited for.
    static func read(_ path: FilePath, mayBlock: Bool = false) throws(ConfigError) -> [UInt8]? {
        do {
            return try BoundedFile.read(path, bytesMax: bytesMax, options: mayBlock ? [] : .nonBlocking)
        } catch Errno.noSuchFileOrDirectory, Errno.notDirectory {
            return nil
        } catch Errno.fileTooLarge {
            throw ConfigError("it is larger than \(bytesMax) bytes")
        } catch {
            throw ConfigError("\(error)")
        }
    }
}

extension [String: String] {
    /// The value of a variable, unless it is empty.
    func nonEmpty(_ name: String) -> String? { self[name].flatMap { $0.isEmpty ? nil : $0 } }

    /// A service may have no HOME. Docker and podman then take that of the account.
    var home: String { nonEmpty("HOME") ?? UserAccount(id: UserAccount.effectiveID)?.home ?? "/root" }

    var configHome: String { nonEmpty("XDG_CONFIG_HOME") ?? home + "/.config" }
}

// Reads the file behind a secret.
import Fetching
package import Stages
import SystemPackage

enum SecretFile {
    /// BuildKit's limit, too.
    static let bytesMax = 500 << 10

    /// Throws when there is nothing that can be read.
    static func check(_ path: String, id: String) throws(BuildingError) {
        do {
            try FileDescriptor.open(FilePath(path), .readOnly, options: [.closeOnExec, .nonBlocking]).close()
        } catch {
            throw BuildingError("secret \(id): can't read \(path): \(error)")
        }
    }

    static func read(_ path: String, id: String) throws -> [UInt8] {
        do {
            let file = try FileDescriptor.open(FilePath(path), .readOnly, options: [.closeOnExec])
            return try file.closeAfter {
                var bytes = [UInt8](repeating: 0, count: bytesMax + 1)
                var count = 0
                while count < bytes.count {
                    let read = try unsafe bytes[count...].withUnsafeMutableBytes { try unsafe file.read(into: $0) }
                    if read == 0 { break }
                    count += read
                }
                guard count <= bytesMax else {
                    throw BuildingError("secret \(id): the file \(path) has more than \(bytesMax) bytes")
                }
                return Array(bytes[..<count])
            }
        } catch let error as Errno {
            throw BuildingError("secret \(id): can't read \(path): \(error)")
        }
    }
}

extension Secret {
    /// Throws when its value can't be had. Reads nothing: a pipe can be read only once.
    func check(environment: [String: String]) throws(BuildingError) {
        switch source {
        case .value: return
        case .environment(let name): _ = try variable(name, in: environment)
        case .file(let path): try SecretFile.check(path, id: id)
        }
    }

    package func bytes(environment: [String: String]) throws -> [UInt8] {
        switch source {
        case .value(let value): return Array(value.utf8)
        case .environment(let name): return Array(try variable(name, in: environment).utf8)
        case .file(let path): return try SecretFile.read(path, id: id)
        }
    }

    private func variable(_ name: String, in environment: [String: String]) throws(BuildingError) -> String {
        guard let value = environment[name] else {
            throw BuildingError("secret \(id): the environment variable \(name) is not set")
        }
        return value
    }
}

// The secrets of a project's images, for hiding them.
import BuildInputs
import Linux
package import Projects
import Registry
package import Reports
import Stages

extension SecretMask {
    /// - Parameter environment: with it, secrets in variables and files count, too.
    package init(_ images: [ProjectImage], environment: [String: String]? = nil) {
        let passwords = images.flatMap { $0.stapel?.git ?? [] }.compactMap(\.remote?.basicAuth?.password)
        var paths: Set<String> = []
        let values = (images.flatMap(\.secrets) + passwords).compactMap { secret -> [UInt8]? in
            if case .file(let path) = secret.source {
                // A pipe can be read only once, and that is for the step.
                guard environment != nil, paths.insert(path).inserted, Self.isRegularFile(path) else { return nil }
            }
            return try? secret.bytes(environment: environment ?? [:])
        }
        self.init(values: values + ProxyPasswords.spellings(in: images.flatMap(\.argumentEntries)))
    }

    private static func isRegularFile(_ path: String) -> Bool {
        (try? Kernel.status(of: Kernel.open(FileName(path), flags: Kernel.pathOnly)))?.kind == .regular
    }
}

extension ProjectImage {
    /// The build arguments as `NAME=value`.
    package var argumentEntries: [String] { (dockerfile?.args ?? []).map { $0.name + "=" + $0.value } }
}

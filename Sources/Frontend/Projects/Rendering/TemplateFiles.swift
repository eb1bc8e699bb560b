// `.Files` of a template: Get, Glob, Exists, IsDir.
import Templates

/// Paths start at the project's root and may climb to the top of its repository. Each lookup is done once in a render,
/// and the files of a glob are read only if the template uses their contents.
final class TemplateFiles: TemplateObject {
    private struct Lookup: Hashable {
        let member: String
        let argument: [UInt8]
    }

    /// What a lookup costs the first time: a glob walks directories, the others find one path.
    private static let globSteps = 10_000
    private static let pathSteps = 500

    private let files: any ProjectFiles
    private let includes: [any IncludedFiles]
    private let options: ProjectOptions
    /// Of a glob, the list of its paths.
    private var results: [Lookup: TemplateValue] = [:]
    private var contents: [[UInt8]: TemplateValue] = [:]
    private var contentBytes = 0
    private let version: WerfVersion
    /// The first path of `Exists` or `IsDir` that only an include has.
    private(set) var includedPath: String?

    init(files: any ProjectFiles, includes: [any IncludedFiles], options: ProjectOptions, version: WerfVersion) {
        self.version = version
        self.files = files
        self.includes = includes
        self.options = options
    }

    var members: [String] { ["Exists", "Get", "Glob", "IsDir"] }

    func steps(of member: String, _ arguments: [TemplateValue]) -> Int {
        guard case .string(let written)? = arguments.first else { return 0 }
        guard case nil = results[Lookup(member: member, argument: Array(written.utf8))] else { return 0 }
        return member == "Glob" ? Self.globSteps : Self.pathSteps
    }

    func call(_ member: String, _ arguments: [TemplateValue]) throws(FunctionFailure) -> TemplateValue? {
        guard members.contains(member) else { return nil }
        guard arguments.count == 1, case .string(let written) = arguments[0] else {
            throw FunctionFailure("one path is expected, as a string.")
        }
        let lookup = Lookup(member: member, argument: Array(written.utf8))
        let result: TemplateValue
        do {
            // werf joins it to the project's directory: a slash at its beginning says nothing.
            result = try results[lookup] ?? find(member, String(written.drop { $0 == "/" }))
        } catch {
            throw error as? FunctionFailure ?? FunctionFailure("\(error)")
        }
        results[lookup] = result
        guard case .list(let paths) = result else { return result }
        return lazyContents(
            paths.items.compactMap { if case .string(let path) = $0 { path } else { nil } }, of: written)
    }

    private func find(_ member: String, _ argument: String) throws -> TemplateValue {
        guard let path = RelativePath.cleanClimbing(argument),
            RelativePath.clean(RelativePath.join(options.pathInRepository, path)) != nil
        else { throw FunctionFailure("the path \(argument) is outside the repository.") }
        switch member {
        case "Exists": return .bool(try files.exists(path) || isIncluded(path, member))
        case "IsDir": return .bool(try files.isDirectory(path) || isIncluded(path, member))
        case "Glob": return .list(of: try files.glob(argument))
        default:
            guard let value = try content(path) else { throw FunctionFailure("the file \(argument) does not exist.") }
            return value
        }
    }

    private func isIncluded(_ path: String, _ member: String) -> Bool {
        let prefix = (path + "/").utf8
        let include = includes.first { include in
            member == "Exists" && include.contains(path) || include.paths.contains { $0.utf8.starts(with: prefix) }
        }
        guard let include else { return false }
        includedPath = includedPath ?? path
        if !version.findsIncludedFiles {
            options.warn?(
                "\(include.title(of: path)): .Files.\(member) is false for an included file, as in werf 2. "
                    + "Test the result of .Files.Glob instead.")
        }
        return version.findsIncludedFiles
    }

    private func content(_ path: String) throws -> TemplateValue? {
        if let known = contents[Array(path.utf8)] { return known }
        guard let bytes = try ConfigFile.bytes(path, in: files, options.limits) else { return nil }
        contentBytes += bytes.count
        let limits = options.limits.templates
        guard contentBytes <= limits.workBytes else {
            throw limits.exceeded("the template reads more than \(limits.workBytes) bytes of files.")
        }
        let value = String(validating: bytes, as: UTF8.self).map(TemplateValue.string) ?? .object(TemplateBytes(bytes))
        contents[Array(path.utf8)] = value
        return value
    }

    /// A map from path to content; empty without a match, as in werf. A new one each time: a template may change it.
    private func lazyContents(_ paths: [String], of pattern: String) -> TemplateValue {
        var bytes = 0
        let map = TemplateMap(keys: paths) { [self] (path) throws(FunctionFailure) in
            let before = contentBytes
            let value: TemplateValue?
            do {
                value = try content(path)
            } catch {
                throw FunctionFailure("`.Glob`: " + ((error as? FunctionFailure)?.problem ?? "\(error)"))
            }
            bytes += contentBytes - before
            guard bytes <= options.limits.globBytes else {
                throw options.limits.templates.exceeded(
                    "`.Glob`: the files matching \(pattern) total more than \(options.limits.globBytes) bytes.")
            }
            guard let value else { throw FunctionFailure("`.Glob`: the file \(path) does not exist.") }
            return value
        }
        return .map(map)
    }
}

// `.Files` of a template: Get, Glob, Exists, IsDir.
import Templates

struct TemplateFiles: TemplateObject {
    let files: any ProjectFiles

    var members: [String] { ["Exists", "Get", "Glob", "IsDir"] }

    func call(_ member: String, _ arguments: [TemplateValue]) throws(FunctionFailure) -> TemplateValue? {
        guard members.contains(member) else { return nil }
        guard arguments.count == 1, case .string(let written) = arguments[0] else {
            throw FunctionFailure("one path is expected, as a string.")
        }
        // werf joins it to the project's folder: a slash at its beginning says nothing.
        let argument = String(written.drop { $0 == "/" })
        if member == "Glob" { return try glob(argument) }
        guard let path = RelativePath.clean(argument) else {
            throw FunctionFailure("the path \(argument) is outside the project.")
        }
        do {
            switch member {
            case "Exists": return .bool(try files.exists(path))
            case "IsDir": return .bool(try files.isDirectory(path))
            default:
                guard let bytes = try ConfigFile.bytes(path, in: files) else {
                    throw FunctionFailure("the file \(argument) does not exist.")
                }
                return Self.value(bytes)
            }
        } catch let failure as FunctionFailure {
            throw failure
        } catch {
            throw FunctionFailure("\(error)")
        }
    }

    private static func value(_ bytes: [UInt8]) -> TemplateValue {
        String(validating: bytes, as: UTF8.self).map(TemplateValue.string) ?? .object(TemplateBytes(bytes))
    }

    /// A map from path to content; empty without a match, as in werf.
    private func glob(_ pattern: String) throws(FunctionFailure) -> TemplateValue {
        var entries: [String: TemplateValue] = [:]
        var size = 0
        do {
            for path in try files.glob(pattern) {
                guard let bytes = try ConfigFile.bytes(path, in: files) else { continue }
                size += bytes.count
                guard size <= ConfigFile.maximumGlobBytes else {
                    throw FunctionFailure(
                        "the files matching \(pattern) total more than \(ConfigFile.maximumGlobBytes) bytes.")
                }
                entries[path] = Self.value(bytes)
            }
        } catch let failure as FunctionFailure {
            throw failure
        } catch {
            throw FunctionFailure("\(error)")
        }
        return .map(of: entries)
    }
}

// Defines the template functions for file paths.
import GoCompat

enum PathFunctions {
    static func addPaths(_ table: inout [String: TemplateFunction]) {
        table.add("base", 1) { (call) throws(FunctionFailure) in
            let path = try call.string(0)
            guard let last = path.split(separator: "/").last else { return .string(path.isEmpty ? "." : "/") }
            return .string(String(last))
        }
        table.add("dir", 1) { (call) throws(FunctionFailure) in
            let path = try call.string(0)
            guard let slash = path.lastIndex(of: "/") else { return .string(".") }
            return .string(GoPath.clean(String(path[...slash])))
        }
        table.add("ext", 1) { (call) throws(FunctionFailure) in
            let name = try call.string(0).split(separator: "/", omittingEmptySubsequences: false).last ?? ""
            return .string(name.lastIndex(of: ".").map { String(name[$0...]) } ?? "")
        }
        table.add("clean", 1) { (call) throws(FunctionFailure) in .string(GoPath.clean(try call.string(0))) }
        table.add("isAbs", 1) { (call) throws(FunctionFailure) in .bool(try call.string(0).hasPrefix("/")) }
        for (name, path) in [
            ("osBase", "base"), ("osDir", "dir"), ("osExt", "ext"), ("osClean", "clean"), ("osIsAbs", "isAbs"),
        ] { table[name] = table[path] }
    }
}

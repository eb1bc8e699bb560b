// Paths as werf.yaml writes them, cleaned by their text alone: no link is followed here.
import GoCompat

enum RelativePath {
    /// `a/./b//c/..` as `a/b`; "" for the folder itself. nil when the path is absolute or leaves its folder.
    static func clean(_ path: String) -> String? {
        guard let cleaned = cleanClimbing(path), cleaned != "..", !cleaned.utf8.starts(with: "../".utf8) else {
            return nil
        }
        return cleaned
    }

    /// Likewise, but a path that leaves its folder begins with `..`.
    static func cleanClimbing(_ path: String) -> String? {
        guard path.utf8.first != GoPath.slash else { return nil }
        let cleaned = GoPath.clean(path)
        return cleaned == "." ? "" : cleaned
    }

    static func join(_ folder: String, _ path: String) -> String {
        if folder.isEmpty { return path }
        return path.isEmpty ? folder : folder + "/" + path
    }

    /// The absolute, cleaned form of a path that may begin with `~`; the path itself when the folders are unknown.
    static func expand(_ path: String, home: String?, base: String?) -> String {
        let absolute: String
        if path == "~" || path.hasPrefix("~/") {
            guard let home else { return path }
            absolute = home + path.dropFirst()
        } else if path.hasPrefix("/") {
            absolute = path
        } else {
            guard let base else { return path }
            absolute = base + "/" + path
        }
        return GoPath.clean("/" + absolute)
    }
}

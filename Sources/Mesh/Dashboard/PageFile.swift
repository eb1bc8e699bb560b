// One of the page's files, which are compiled into the program.
import CDashboard

// Safety: the name is passed for the length of the call only, and the text is static.

struct PageFile {
    private static let mediaTypes = [
        ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml",
    ]

    let bytes: [UInt8]
    let mediaType: String

    init?(path: Substring) {
        let name = path == "/" ? "index.html" : String(path.dropFirst())
        guard let type = Self.mediaTypes.first(where: { name.hasSuffix($0.key) }),
            let text = unsafe dashboard_file(name)
        else { return nil }
        bytes = Array(unsafe String(cString: text).utf8)
        mediaType = type.value + "; charset=utf-8"
    }
}

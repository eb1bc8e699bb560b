// Loads libarchive when the first archive is read or written.
import CArchive

enum Libarchive {
    /// No `LayerError`: nothing is wrong with the layer.
    struct LoadFailure: Error, CustomStringConvertible {
        let reason: String
        var description: String { "libarchive can't be loaded: \(reason); install the package libarchive13" }
    }

    /// Must succeed before any function of libarchive is called.
    static func load(_ file: String = "libarchive.so.13") throws(LoadFailure) {
        if let reason = unsafe weft_archive_load(file) { throw LoadFailure(reason: unsafe String(cString: reason)) }
    }
}

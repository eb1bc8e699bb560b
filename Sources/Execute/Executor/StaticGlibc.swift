// Keeps a program that is statically linked with glibc from loading the shared objects and locales of an image.
import Glibc

// Safety: memchr and memcmp stay within the buffer.

/// `StaticGlibc` patches a statically linked program. Such a program still loads the NSS modules that
/// /etc/nsswitch.conf names, and gconv modules, and crashes on those of another glibc. No variable turns NSS off, and
/// the image's own programs must see the image's files and variables, so the names are changed in a copy of the
/// program.
enum StaticGlibc {
    static let nsswitchPath = "/.werf/switch.conf"
    static let localesPath = "/.werf/l/locale"

    /// These sources are built in since glibc 2.34.
    static let nsswitch =
        ["passwd", "group", "shadow", "initgroups", "services", "protocols"].map { $0 + ": files\n" }.joined()
        + "hosts: files dns\n"

    /// Only the beginnings of strings change: the linker lets a string share the end of a longer one.
    static func isolate(_ program: inout [UInt8]) {
        overwrite("/etc/nsswitch.conf\0", with: nsswitchPath, in: &program)
        overwrite("/usr/lib/locale", with: localesPath, in: &program)
        overwrite("/usr/lib", with: "/.werf/l", in: &program) { $0.contains("/gconv") }
        for variable in ["LOCPATH\0", "GCONV_PATH\0"] { overwrite(variable, with: "_", in: &program) }
    }

    /// - Parameter isWanted: gets the C string that begins with `old`.
    private static func overwrite(
        _ old: String, with new: String, in program: inout [UInt8], where isWanted: (String) -> Bool = { _ in true }
    ) {
        var start = 0
        while let index = find(old, in: program, from: start) {
            start = index + old.utf8.count
            guard isWanted(String(decoding: program[index...].prefix { $0 != 0 }, as: UTF8.self)) else { continue }
            program.replaceSubrange(index..<index + new.utf8.count, with: new.utf8)
        }
    }

    private static func find(_ text: String, in bytes: [UInt8], from start: Int) -> Int? {
        unsafe bytes.withUnsafeBytes { buffer -> Int? in
            guard let base = buffer.baseAddress else { return nil }
            let wanted = Array(text.utf8)
            let end = buffer.count - wanted.count + 1
            var index = start
            while index < end, let found = unsafe memchr(base + index, CInt(wanted[0]), end - index) {
                index = unsafe UnsafeRawPointer(found) - base
                if unsafe memcmp(found, wanted, wanted.count) == 0 { return index }
                index += 1
            }
            return nil
        }
    }
}

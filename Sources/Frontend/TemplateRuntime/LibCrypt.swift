// bcrypt by libxcrypt, loaded with dlopen when a template asks for it: libcrypto has none, and nothing else needs it.
import Glibc
import Templates

// Safety: the function types are those of crypt_gensalt_rn(3) and crypt_rn(3), which write only within the sizes given.

enum LibCrypt {
    private typealias MakeSetting =
        @convention(c) (UnsafePointer<CChar>, UInt, UnsafePointer<UInt8>, Int32, UnsafeMutablePointer<CChar>, Int32) ->
        UnsafePointer<CChar>?
    private typealias Hash =
        @convention(c) (UnsafePointer<UInt8>, UnsafePointer<CChar>, UnsafeMutablePointer<CChar>, Int32) ->
        UnsafePointer<CChar>?

    /// CRYPT_GENSALT_OUTPUT_SIZE.
    private static let settingBytes: Int32 = 192
    /// The size of `struct crypt_data`, whose first field is the output.
    private static let dataBytes: Int32 = 32_768

    static func bcrypt(_ password: [UInt8], cost: Int, salt: [UInt8]) throws(FunctionFailure) -> String {
        guard !password.contains(0) else { throw FunctionFailure("the password must not contain a NUL character.") }
        let missing = FunctionFailure(
            "libxcrypt with bcrypt is needed. Install it: on Debian the package is libcrypt1.")
        // Builds without glibc's obsolete interfaces have the second name.
        guard let library = unsafe dlopen("libcrypt.so.1", RTLD_LAZY) ?? dlopen("libcrypt.so.2", RTLD_LAZY) else {
            throw missing
        }
        defer { unsafe dlclose(library) }
        guard let makeSetting = unsafe dlsym(library, "crypt_gensalt_rn"), let hash = unsafe dlsym(library, "crypt_rn")
        else { throw missing }
        var setting = [CChar](repeating: 0, count: Int(settingBytes))
        var data = [CChar](repeating: 0, count: Int(dataBytes))
        guard
            unsafe unsafeBitCast(makeSetting, to: MakeSetting.self)(
                "$2a$", UInt(cost), salt, Int32(salt.count), &setting, settingBytes) != nil,
            unsafe unsafeBitCast(hash, to: Hash.self)(password + [0], setting, &data, dataBytes) != nil
        else { throw missing }
        return String(terminated: data)
    }
}

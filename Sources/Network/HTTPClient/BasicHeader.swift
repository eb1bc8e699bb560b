// The value of an `Authorization` header for a name and a password.
import GoCompat

package enum BasicHeader {
    /// RFC 7617.
    package static func value(user: String, password: String) -> String {
        "Basic " + Base64.encode(Array("\(user):\(password)".utf8))
    }
}

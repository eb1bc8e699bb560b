// What stands in the way of removing a tree, as a sentence.
package import SystemPackage

package struct RemovalError: Error, Equatable, CustomStringConvertible {
    /// Of the entry that stays; begins where the path of the tree did. Bytes, since names need not be UTF-8.
    package let path: [UInt8]
    package let code: Errno

    package var description: String {
        "cannot remove \(String(decoding: path, as: UTF8.self).debugDescription): \(code.description)"
    }
}

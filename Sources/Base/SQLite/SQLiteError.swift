// Classifies the errors of SQLite by what a caller can do about them.
import CSQLite
import Glibc

// Safety: SQLite's message is copied before the next call on the connection.

package struct SQLiteError: Error, CustomStringConvertible {
    /// The extended result code (sqlite.org/rescode.html).
    private let code: Int32
    /// The `errno` of the system call that failed, if that is the cause.
    package let systemCode: Int32?
    package let description: String

    init(_ code: Int32, of connection: OpaquePointer?) {
        self.code = code
        description = unsafe String(cString: sqlite3_errmsg(connection))
        let last = unsafe sqlite3_system_errno(connection)
        switch code & 0xff {
        case SQLITE_FULL: systemCode = ENOSPC
        case SQLITE_IOERR, SQLITE_CANTOPEN: systemCode = last == 0 ? nil : last
        default: systemCode = nil
        }
    }

    /// Whether the file is not the database that the statement was written for. A missing table gives `SQLITE_ERROR`,
    /// and a damaged header can give `SQLITE_READONLY`.
    package var isDamage: Bool {
        let read = SQLITE_IOERR | 1 << 8
        let shortRead = SQLITE_IOERR | 2 << 8
        return [read, shortRead].contains(code)
            || [SQLITE_CORRUPT, SQLITE_NOTADB, SQLITE_CONSTRAINT, SQLITE_ERROR, SQLITE_READONLY].contains(code & 0xff)
    }
}

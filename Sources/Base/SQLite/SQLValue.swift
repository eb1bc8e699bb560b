// Defines the arguments of SQL statements and the rows that they return.
import CSQLite

// Safety: a row is used only while its statement stands at it, and its bytes are copied.

package enum SQLValue: Sendable {
    case integer(Int64)
    /// The text must have no zero byte.
    case text(String)
    case bytes([UInt8])
}

/// A row is valid only in the closure that receives it. NULL reads as zero or as empty.
@safe package struct SQLRow {
    private let statement: OpaquePointer

    init(_ statement: OpaquePointer) { unsafe self.statement = statement }

    package func integer(_ column: Int32) -> Int64 { unsafe sqlite3_column_int64(statement, column) }

    package func text(_ column: Int32) -> String { unsafe String(decoding: buffer(column), as: UTF8.self) }

    package func bytes(_ column: Int32) -> [UInt8] { unsafe Array(buffer(column)) }

    private func buffer(_ column: Int32) -> UnsafeRawBufferPointer {
        let start = unsafe sqlite3_column_blob(statement, column)
        return unsafe UnsafeRawBufferPointer(start: start, count: Int(sqlite3_column_bytes(statement, column)))
    }
}

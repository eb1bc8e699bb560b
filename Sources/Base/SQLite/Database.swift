// Wraps one connection to an SQLite database.
import CSQLite

// Safety: the connection and its statements belong to this object, and its owner lets one thread use it at a time.

/// Statements are prepared once and kept until the connection closes. All calls block. No other code of the process may
/// open the database's files: closing any descriptor of a file drops the process's POSIX locks on it.
@safe package final class Database: @unchecked Sendable {
    private let connection: OpaquePointer?
    private var statements: [String: OpaquePointer] = unsafe [:]

    /// Opens an existing file, which may be empty.
    ///
    /// - Parameter timeout: is how long a statement waits for the locks of other connections.
    package init(path: String, timeout: Duration) throws(SQLiteError) {
        var opened: OpaquePointer?
        let code = unsafe sqlite3_open_v2(path, &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nil)
        unsafe connection = opened
        try check(code)
        unsafe sqlite3_extended_result_codes(connection, 1)
        setTimeout(timeout)
    }

    deinit {
        unsafe statements.values.forEach { unsafe sqlite3_finalize($0) }
        unsafe sqlite3_close_v2(connection)
    }

    package func setTimeout(_ timeout: Duration) {
        unsafe sqlite3_busy_timeout(connection, Int32(timeout / .milliseconds(1)))
    }

    /// By default the last connection to close copies the write-ahead log into the database, and syncs both.
    package func setCheckpointOnClose(_ isEnabled: Bool) {
        unsafe weft_sqlite_checkpoint_on_close(connection, isEnabled ? 1 : 0)
    }

    /// Runs any number of statements without arguments.
    package func execute(_ script: String) throws(SQLiteError) {
        try check(unsafe sqlite3_exec(connection, script, nil, nil, nil))
    }

    package func run(_ sql: String, _ arguments: SQLValue...) throws(SQLiteError) {
        _ = try rows(sql, arguments) { _ in }
    }

    package func rows<Value>(
        _ sql: String, _ arguments: SQLValue..., as read: (SQLRow) -> Value
    ) throws(SQLiteError) -> [Value] {
        try rows(sql, arguments, as: read)
    }

    /// Returns the first column of the first row.
    package func integer(_ sql: String, _ arguments: SQLValue...) throws(SQLiteError) -> Int64? {
        try rows(sql, arguments) { $0.integer(0) }.first
    }

    /// SQLite ends a transaction by itself after some errors.
    package var isInTransaction: Bool { unsafe sqlite3_get_autocommit(connection) == 0 }

    /// Keeps all changes of `body`, or none if it throws. Inside another transaction they become a part of that.
    package func transaction<Value>(_ body: () throws -> Value) throws -> Value {
        let isNested = isInTransaction
        try run(isNested ? "SAVEPOINT part" : "BEGIN IMMEDIATE")
        do {
            let value = try body()
            try run(isNested ? "RELEASE part" : "COMMIT")
            return value
        } catch {
            if isInTransaction { try? execute(isNested ? "ROLLBACK TO part; RELEASE part" : "ROLLBACK") }
            throw error
        }
    }

    package func rows<Value>(
        _ sql: String, _ arguments: [SQLValue], as read: (SQLRow) -> Value
    ) throws(SQLiteError) -> [Value] {
        guard let statement = unsafe try prepared(sql) else { return [] }
        defer {
            unsafe sqlite3_reset(statement)
            unsafe sqlite3_clear_bindings(statement)
        }
        for (offset, argument) in arguments.enumerated() {
            try check(unsafe Self.bind(argument, at: Int32(offset + 1), of: statement))
        }
        var values: [Value] = []
        while true {
            let code = unsafe sqlite3_step(statement)
            if code == SQLITE_DONE { return values }
            guard code == SQLITE_ROW else { throw unsafe SQLiteError(code, of: connection) }
            values.append(read(unsafe SQLRow(statement)))
        }
    }

    private func prepared(_ sql: String) throws(SQLiteError) -> OpaquePointer? {
        if let known = unsafe statements[sql] { return unsafe known }
        var statement: OpaquePointer?
        try check(unsafe sqlite3_prepare_v2(connection, sql, -1, &statement, nil))
        unsafe statements[sql] = statement
        return unsafe statement
    }

    private static func bind(_ value: SQLValue, at index: Int32, of statement: OpaquePointer) -> Int32 {
        switch value {
        case .integer(let number): unsafe sqlite3_bind_int64(statement, index, number)
        case .text(let text): unsafe weft_sqlite_bind_text(statement, index, text)
        case .bytes(let bytes): unsafe weft_sqlite_bind_blob(statement, index, bytes, sqlite3_uint64(bytes.count))
        }
    }

    private func check(_ code: Int32) throws(SQLiteError) {
        guard code == SQLITE_OK else { throw unsafe SQLiteError(code, of: connection) }
    }
}

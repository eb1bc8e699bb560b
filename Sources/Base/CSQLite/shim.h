// What Swift sees of SQLite, with wrappers for the macros and variadic functions that it cannot import.
#pragma once
#include <sqlite3.h>

// SQLite copies the bytes. A null pointer would bind NULL, so an empty value gets an empty string.
static inline int weft_sqlite_bind_blob(sqlite3_stmt *statement, int index, const void *bytes, sqlite3_uint64 count) {
    return sqlite3_bind_blob64(statement, index, bytes ? bytes : "", count, SQLITE_TRANSIENT);
}

// SQLite copies the text, which ends at its first zero byte.
static inline int weft_sqlite_bind_text(sqlite3_stmt *statement, int index, const char *text) {
    return sqlite3_bind_text(statement, index, text, -1, SQLITE_TRANSIENT);
}

static inline void weft_sqlite_checkpoint_on_close(sqlite3 *database, int enabled) {
    sqlite3_db_config(database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, !enabled, (int *)0);
}

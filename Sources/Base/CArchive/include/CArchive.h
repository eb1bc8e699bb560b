// What Swift sees of libarchive, which reads and writes tar. Only the functions that library.c lists can be called.
#pragma once
#include <archive.h>
#include <archive_entry.h>

// Casted macros: Swift does not import them.
enum {
    ARCHIVE_FILE = AE_IFREG,
    ARCHIVE_DIRECTORY = AE_IFDIR,
    ARCHIVE_LINK = AE_IFLNK,
    ARCHIVE_CHARACTER = AE_IFCHR,
    ARCHIVE_BLOCK = AE_IFBLK,
    ARCHIVE_FIFO = AE_IFIFO,
    ARCHIVE_SOCKET = AE_IFSOCK
};

/// Loads the library from `file` unless it is loaded. Returns NULL, or why it can't be used; the text is valid until the
/// thread's next call. One call must succeed before any function of libarchive.
const char *weft_archive_load(const char *file);

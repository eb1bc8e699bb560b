// Loads libarchive with dlopen: linking it would map a dozen libraries, ICU among them, at every start of the program.
#include "CArchive.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdbool.h>

typedef struct archive *archive;
typedef struct archive_entry *entry;

/// The number of parameters, the result, the name behind `archive_`, and the parameters. The compiler compares each with
/// libarchive's header.
#define FUNCTIONS(F)                                                                                                   \
    F(1, entry, entry_clear, entry)                                                                                    \
    F(2, void, entry_copy_hardlink, entry, const char *)                                                               \
    F(2, void, entry_copy_pathname, entry, const char *)                                                               \
    F(2, void, entry_copy_symlink, entry, const char *)                                                                \
    F(1, mode_t, entry_filetype, entry)                                                                                \
    F(1, void, entry_free, entry)                                                                                      \
    F(1, la_int64_t, entry_gid, entry)                                                                                 \
    F(1, const char *, entry_hardlink, entry)                                                                          \
    F(1, time_t, entry_mtime, entry)                                                                                   \
    F(1, long, entry_mtime_nsec, entry)                                                                                \
    F(0, entry, entry_new)                                                                                             \
    F(1, const char *, entry_pathname, entry)                                                                          \
    F(1, mode_t, entry_perm, entry)                                                                                    \
    F(1, dev_t, entry_rdevmajor, entry)                                                                                \
    F(1, dev_t, entry_rdevminor, entry)                                                                                \
    F(2, void, entry_set_filetype, entry, unsigned int)                                                                \
    F(2, void, entry_set_gid, entry, la_int64_t)                                                                       \
    F(3, void, entry_set_mtime, entry, time_t, long)                                                                   \
    F(2, void, entry_set_perm, entry, mode_t)                                                                          \
    F(2, void, entry_set_rdevmajor, entry, dev_t)                                                                      \
    F(2, void, entry_set_rdevminor, entry, dev_t)                                                                      \
    F(2, void, entry_set_size, entry, la_int64_t)                                                                      \
    F(2, void, entry_set_uid, entry, la_int64_t)                                                                       \
    F(1, la_int64_t, entry_size, entry)                                                                                \
    F(1, const char *, entry_symlink, entry)                                                                           \
    F(1, la_int64_t, entry_uid, entry)                                                                                 \
    F(4, void, entry_xattr_add_entry, entry, const char *, const void *, size_t)                                       \
    F(4, int, entry_xattr_next, entry, const char **, const void **, size_t *)                                         \
    F(1, int, entry_xattr_reset, entry)                                                                                \
    F(1, const char *, error_string, archive)                                                                          \
    F(2, la_int64_t, filter_bytes, archive, int)                                                                       \
    F(3, la_ssize_t, read_data, archive, void *, size_t)                                                               \
    F(4, int, read_data_block, archive, const void **, size_t *, la_int64_t *)                                         \
    F(1, int, read_free, archive)                                                                                      \
    F(1, la_int64_t, read_header_position, archive)                                                                    \
    F(0, archive, read_new)                                                                                            \
    F(2, int, read_next_header, archive, struct archive_entry **)                                                      \
    F(5, int, read_open, archive, void *, archive_open_callback *, archive_read_callback *, archive_close_callback *)  \
    F(1, int, read_support_filter_bzip2, archive)                                                                      \
    F(1, int, read_support_filter_gzip, archive)                                                                       \
    F(1, int, read_support_filter_xz, archive)                                                                         \
    F(1, int, read_support_filter_zstd, archive)                                                                       \
    F(1, int, read_support_format_empty, archive)                                                                      \
    F(1, int, read_support_format_raw, archive)                                                                        \
    F(1, int, read_support_format_tar, archive)                                                                        \
    F(1, int, write_add_filter_none, archive)                                                                          \
    F(1, int, write_close, archive)                                                                                    \
    F(3, la_ssize_t, write_data, archive, const void *, size_t)                                                        \
    F(1, int, write_free, archive)                                                                                     \
    F(2, int, write_header, archive, entry)                                                                            \
    F(0, archive, write_new)                                                                                           \
    F(5, int, write_open, archive, void *, archive_open_callback *, archive_write_callback *, archive_close_callback *)\
    F(2, int, write_set_bytes_in_last_block, archive, int)                                                             \
    F(2, int, write_set_bytes_per_block, archive, int)                                                                 \
    F(1, int, write_set_format_pax_restricted, archive)                                                                \
    F(2, int, write_set_options, archive, const char *)

#define POINTER(count, result, name, ...) static __typeof__(archive_##name) *loaded_##name;
FUNCTIONS(POINTER)

#define PARAMETERS_0() void
#define PARAMETERS_1(A) A a
#define PARAMETERS_2(A, B) A a, B b
#define PARAMETERS_3(A, B, C) A a, B b, C c
#define PARAMETERS_4(A, B, C, D) A a, B b, C c, D d
#define PARAMETERS_5(A, B, C, D, E) A a, B b, C c, D d, E e
#define ARGUMENTS_0
#define ARGUMENTS_1 a
#define ARGUMENTS_2 a, b
#define ARGUMENTS_3 a, b, c
#define ARGUMENTS_4 a, b, c, d
#define ARGUMENTS_5 a, b, c, d, e

// Hidden: libarchive's calls of its own functions must not come back here.
#define FORWARD(count, result, name, ...)                                                                              \
    __attribute__((visibility("hidden"))) result archive_##name(PARAMETERS_##count(__VA_ARGS__)) {                     \
        return loaded_##name(ARGUMENTS_##count);                                                                       \
    }
FUNCTIONS(FORWARD)

static const char *load(const char *file) {
    void *library = dlopen(file, RTLD_LAZY | RTLD_LOCAL);
    if (!library) return dlerror();
#define FIND(count, result, name, ...) \
    if (!(loaded_##name = dlsym(library, "archive_" #name))) return "it has no function archive_" #name;
    FUNCTIONS(FIND)
    return NULL;
}

const char *weft_archive_load(const char *file) {
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static bool is_loaded;
    pthread_mutex_lock(&mutex);
    // A failure is not kept: a node may have been out of descriptors for a moment.
    const char *failure = is_loaded ? NULL : load(file);
    is_loaded = !failure;
    pthread_mutex_unlock(&mutex);
    return failure;
}

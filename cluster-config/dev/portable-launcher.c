// bin/weft of the portable archive, linked statically: runs lib/weft/weft with the loader and the libraries beside it.
//
// An ELF file cannot name its loader relative to itself, and LD_LIBRARY_PATH would reach git and every other child.
// A shell script would need a shell, which also drops or rewrites variables. OwnProgram.swift is the counterpart.
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static _Noreturn void fail(const char *action, const char *object, const char *advice) {
    fprintf(stderr, "Error: cannot %s %s: %s%s\n", action, object, strerror(errno), advice);
    exit(1);
}

int main(int count, char **arguments) {
    static char root[PATH_MAX + 1], loader[2 * PATH_MAX], program[2 * PATH_MAX];
    if (readlink("/proc/self/exe", root, PATH_MAX) < 0) fail("read", "/proc/self/exe", ". weft needs /proc to be mounted");
    for (int level = 0; level < 2; level++) {
        char *slash = strrchr(root, '/');
        if (slash) *slash = 0;
    }
    snprintf(loader, sizeof loader, "%s/lib/weft/ld-weft.so", root);
    snprintf(program, sizeof program, "%s/lib/weft/weft", root);

    // What the host preloads is built for its own libc. weft restores the variable for its children.
    const char *preload = getenv("LD_PRELOAD");
    if (preload && (setenv("WEFT_HOST_LD_PRELOAD", preload, 1) || unsetenv("LD_PRELOAD"))) fail("hide", "LD_PRELOAD", "");

    // The loader expands $ORIGIN after it has split the list, so the directory may have `:` or `;` in its name.
    char *first[] = {loader, "--inhibit-cache", "--library-path", "$ORIGIN", program};
    size_t length = sizeof first / sizeof *first;
    char **command = calloc(length + count + 1, sizeof *command);
    if (!command) fail("start", loader, "");
    memcpy(command, first, sizeof first);
    for (int i = 1; i < count; i++) command[length++] = arguments[i];
    execv(loader, command);
    fail("start", loader, errno == ENOENT ? ". Keep the archive's bin and lib together: link to bin/weft, do not copy it" : "");
}

// Overlay mounts that work on every kernel, whatever the paths are, and what an upper directory has to support.
#define _GNU_SOURCE
#include "CLinux.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

// mount(2) cuts options off at one page. 500 lower layers are the kernel's limit (OVL_MAX_STACK).
enum { OPTION_BYTES_MAX = 4096, LOWER_MAX = 500, DIRECTORIES_MAX = LOWER_MAX + 3 };

struct overlay {
    const char *const *lower;
    int lower_count, rootless;
    const char *upper, *work, *target;
    // The lower directories, the target, and then upper and work.
    int opened[DIRECTORIES_MAX];
    int opened_count;
    int code;
};

static int open_directory(struct overlay *overlay, const char *path) {
    int directory = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (directory >= 0) overlay->opened[overlay->opened_count++] = directory;
    return directory < 0;
}

// Directories are named by their descriptor numbers, relative to /proc/thread-self/fd. So 500 of them fit into the page,
// and none has a `:`, `,` or `\` in it. `lowerdir+` would need Linux 6.8, and fsconfig(2) takes 255 bytes of a path.
static int mount_by_descriptors(struct overlay *overlay) {
    if (unshare(CLONE_FS)) return -errno;
    // With a descriptor table of its own the numbers are small, and take nothing from the process's RLIMIT_NOFILE. Without
    // close_range(2) the shared table does, too.
    syscall(SYS_close_range, 3, ~0U, CLOSE_RANGE_UNSHARE);
    for (int i = 0; i < overlay->lower_count; i++)
        if (open_directory(overlay, overlay->lower[i])) return -errno;
    if (open_directory(overlay, overlay->target)) return -errno;
    if (overlay->upper && (open_directory(overlay, overlay->upper) || open_directory(overlay, overlay->work)))
        return -errno;

    char options[DIRECTORIES_MAX * sizeof ":2147483647" + 128], target[sizeof "2147483647"];
    const int *next = overlay->opened;
    int length = 0;
    for (int i = 0; i < overlay->lower_count; i++) length += sprintf(options + length, i ? ":%d" : "lowerdir=%d", *next++);
    sprintf(target, "%d", *next++);
    // A layer must stand alone: no redirects into, and no metadata-only copies of, what lies below. Without `volatile` the
    // unmount syncs the whole file system that holds `upper`.
    // `userxattr` turns redirects off itself, and conflicts with `redirect_dir=off`.
    const char *redirects = overlay->rootless ? "userxattr" : overlay->upper ? "redirect_dir=off" : "redirect_dir=nofollow";
    if (overlay->upper)
        length += sprintf(options + length, ",upperdir=%d,workdir=%d,%s,metacopy=off,index=off,volatile", next[0], next[1],
                          redirects);
    else
        length += sprintf(options + length, ",%s,metacopy=off", redirects);
    if (length >= OPTION_BYTES_MAX) return -E2BIG;
    // The kernel only displays the source: with it, a container's mount table still says which store it runs in.
    return chdir("/proc/thread-self/fd") || mount(overlay->target, target, "overlay", 0, options) ? -errno : 0;
}

static void *mount_and_close(void *argument) {
    struct overlay *overlay = argument;
    overlay->code = mount_by_descriptors(overlay);
    for (int i = 0; i < overlay->opened_count; i++) close(overlay->opened[i]);
    return NULL;
}

int linux_mount_layers(const char *const *lower, int count, const char *upper, const char *work, const char *target,
                       int rootless) {
    if (count < 1 || count > LOWER_MAX) return -EINVAL;
    struct overlay overlay = {
        .lower = lower, .lower_count = count, .rootless = rootless, .upper = upper, .work = work, .target = target};
    // The thread inherits the caller's file system user. No signal handler may run on it: it lacks their descriptors.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_t thread;
    int failure = pthread_create(&thread, NULL, mount_and_close, &overlay);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (failure) return -failure;
    pthread_join(thread, NULL);
    return overlay.code;
}

static int is_unsupported(int failed) { return failed && (errno == EOPNOTSUPP || errno == EINVAL || errno == ENOSYS); }

static int lacks_entry_types(int directory) {
    int copy = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC), lacks = 0;
    DIR *entries = copy < 0 ? NULL : fdopendir(copy);
    if (!entries) {
        if (copy >= 0) close(copy);
        return 0;
    }
    for (struct dirent *entry; (entry = readdir(entries));)
        if (entry->d_name[0] != '.' && entry->d_type == DT_UNKNOWN) lacks = 1;
    closedir(entries);
    return lacks;
}

const char *linux_missing_upper_feature(int directory, int rootless) {
    if (is_unsupported(fsetxattr(directory, rootless ? "user.overlay.opaque" : "trusted.overlay.opaque", "y", 1, 0)))
        return rootless ? "user extended attributes" : "trusted extended attributes";
    if (mknodat(directory, "file", S_IFREG | 0600, 0)) return NULL;
    if (lacks_entry_types(directory)) return "file types in directory entries (d_type)";
    if (is_unsupported(renameat2(directory, "file", directory, "renamed", RENAME_WHITEOUT))) return "whiteouts (RENAME_WHITEOUT)";
    return NULL;
}

// Shims for watching folders: inotify(7).
#include "CLinux.h"
#include <errno.h>
#include <sys/inotify.h>

int linux_folder_watch(void) {
    int watch = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    return watch < 0 ? -errno : watch;
}

int linux_watch_folder(int watch, const char *path, int touched) {
    uint32_t events = IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO | (touched ? IN_ATTRIB : 0);
    int folder = inotify_add_watch(watch, path, events | IN_ONLYDIR);
    return folder < 0 ? -errno : folder;
}

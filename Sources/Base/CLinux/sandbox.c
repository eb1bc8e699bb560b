// Shims of the sandbox: mounts made from descriptors, and descriptors to wait for.
#define _GNU_SOURCE
#include "CLinux.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/fs.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

static int result(long code) { return code < 0 ? -errno : (int)code; }

// glibc wraps the mount API from 2.36 on, and the binary has to start with 2.34.
static int sys_open_tree(int directory, const char *path, unsigned flags) {
    return (int)syscall(SYS_open_tree, directory, path, flags);
}

static int sys_mount_setattr(int directory, const char *path, unsigned flags, struct mount_attr *attributes,
                             size_t size) {
    return (int)syscall(SYS_mount_setattr, directory, path, flags, attributes, size);
}

static int sys_move_mount(int from, const char *from_path, int to, const char *to_path, unsigned flags) {
    return (int)syscall(SYS_move_mount, from, from_path, to, to_path, flags);
}

static int sys_fsopen(const char *type, unsigned flags) { return (int)syscall(SYS_fsopen, type, flags); }

static int sys_fsconfig(int fs, unsigned command, const char *key, const void *value, int auxiliary) {
    return (int)syscall(SYS_fsconfig, fs, command, key, value, auxiliary);
}

static int sys_fsmount(int fs, unsigned flags, unsigned attributes) {
    return (int)syscall(SYS_fsmount, fs, flags, attributes);
}

int linux_probe_mount_setattr(void) {
    // The flags are checked before the caller's privileges: EINVAL says that the call is there.
    return sys_mount_setattr(-1, "", ~0U, NULL, 0) && errno != EINVAL ? -errno : 0;
}

// Adds a flag to one mount where there is no mount_setattr(2). A remount clears the flags that it does not repeat, except
// those about access times.
static int remount(const char *mount_point, unsigned long flag) {
    struct statvfs status;
    if (statvfs(mount_point, &status)) return -errno;
    // These four have the same values as ST_RDONLY and so on.
    unsigned long kept = status.f_flag & (MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC);
    return result(mount(NULL, mount_point, NULL, MS_REMOUNT | MS_BIND | kept | flag, NULL));
}

int linux_bind(int source, const char *target, int read_only, int users) {
    int tree = sys_open_tree(source, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH);
    if (tree < 0) return -errno;
    int code = 0;
    struct mount_attr attributes = {.attr_set = read_only ? MOUNT_ATTR_RDONLY : 0};
    if (users >= 0) {
        attributes.attr_set |= MOUNT_ATTR_IDMAP;
        attributes.userns_fd = users;
    }
    if (attributes.attr_set) code = result(sys_mount_setattr(tree, "", AT_EMPTY_PATH, &attributes, sizeof attributes));
    int needs_remount = code && users < 0 && linux_probe_mount_setattr();
    if (!code || needs_remount) code = result(sys_move_mount(tree, "", AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH));
    if (!code && needs_remount && (code = remount(target, MS_RDONLY))) linux_detach(target);
    close(tree);
    return code;
}

int linux_mount(const char *type, const char *target, unsigned long flags, const char *options) {
    return result(mount(type, target, type, flags, options));
}

int linux_detach(const char *target) { return result(umount2(target, MNT_DETACH | UMOUNT_NOFOLLOW)); }

int64_t linux_filesystem_magic(const char *path) {
    struct statfs status;
    return statfs(path, &status) ? -errno : (int64_t)(uint32_t)status.f_type;
}

int linux_pidfd(int process) { return result(syscall(SYS_pidfd_open, process, 0)); }

int linux_pidfd_getfd(int process, int descriptor) { return result(syscall(SYS_pidfd_getfd, process, descriptor, 0)); }

int linux_eventfd(void) { return result(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)); }

int linux_pipe(int ends[2]) { return result(pipe2(ends, O_CLOEXEC)); }

int linux_wait_readable(const int *descriptors, int count, int milliseconds) {
    struct pollfd waited[8];
    if (count > 8) return -EINVAL;
    for (int i = 0; i < count; i++) waited[i] = (struct pollfd){.fd = descriptors[i], .events = POLLIN};
    int code = poll(waited, count, milliseconds);
    if (code < 0) return errno == EINTR ? 0 : -errno;
    int ready = 0;
    for (int i = 0; i < count; i++)
        if (waited[i].revents) ready |= 1 << i;
    return ready;
}

int linux_clone_file(int source, int target) { return result(ioctl(target, FICLONE, source)); }

int64_t linux_copy_range(int source, int target, uint64_t count) {
    ssize_t copied = copy_file_range(source, NULL, target, NULL, count, 0);
    return copied < 0 ? -errno : copied;
}

ssize_t linux_attribute_names(int file, char *list, size_t count) { return flistxattr(file, list, count); }

ssize_t linux_attribute(int file, const char *name, void *value, size_t count) {
    return fgetxattr(file, name, value, count);
}

int linux_set_attribute(int file, const char *name, const void *value, size_t count) {
    return result(fsetxattr(file, name, value, count, 0));
}

int linux_disable_devices(const char *mount_point) {
    struct mount_attr attributes = {.attr_set = MOUNT_ATTR_NODEV};
    int code = result(sys_mount_setattr(AT_FDCWD, mount_point, AT_SYMLINK_NOFOLLOW, &attributes, sizeof attributes));
    return code && linux_probe_mount_setattr() ? remount(mount_point, MS_NODEV) : code;
}

int linux_may_raise_limits(void) {
    // CAP_SYS_RESOURCE among the effective capabilities (capget(2), version 3).
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, data)) return -errno;
    return (data[0].effective >> CAP_SYS_RESOURCE) & 1;
}

int linux_cgroup_tree(const char *const *controllers, int count) {
    int fs = sys_fsopen("cgroup", FSOPEN_CLOEXEC);
    if (fs < 0) return -errno;
    int code = 0;
    for (int i = 0; i < count && !code; i++)
        if (sys_fsconfig(fs, FSCONFIG_SET_FLAG, controllers[i], NULL, 0)) code = -errno;
    if (!code && sys_fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0)) code = -errno;
    if (!code)
        code = result(sys_fsmount(fs, FSMOUNT_CLOEXEC, MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC));
    close(fs);
    return code;
}

// The user namespace of a rootless process: created by a child, so that a failure leaves the caller as it was.
#define _GNU_SOURCE
#include "CLinux.h"
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

int linux_start_namespace_holder(void) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC)) return -errno;
    pid_t parent = getpid(), holder = fork();
    int code = holder < 0 ? -errno : -ECHILD;
    if (holder == 0) {
        // Ubuntu's AppArmor policy allows the namespace and denies every capability in it: the mount shows that.
        code = unshare(CLONE_NEWUSER) ? -errno : linux_unshare_mounts();
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() != parent || write(ends[1], &code, sizeof code) < 0) _exit(0);
        for (;;) pause();
    }
    close(ends[1]);
    while (holder > 0 && read(ends[0], &code, sizeof code) < 0 && errno == EINTR) {}
    close(ends[0]);
    if (code && holder > 0) linux_end_namespace_holder(holder);
    return code ? code : holder;
}

void linux_end_namespace_holder(int holder) {
    kill(holder, SIGKILL);
    while (waitpid(holder, NULL, 0) < 0 && errno == EINTR) {}
}

int linux_enter_user_namespace(int namespace) { return setns(namespace, CLONE_NEWUSER) ? -errno : 0; }

int linux_become_root(void) {
    if (setresgid(0, 0, 0) || setresuid(0, 0, 0)) return -errno;
    // The change has made /proc/self the host's root's, and runtimes open this process's descriptors there.
    return prctl(PR_SET_DUMPABLE, 1) ? -errno : 0;
}

int linux_kill_as(uint32_t user, int process, int number) {
    // glibc's setresuid would change all threads.
    if (syscall(SYS_setresuid, user, -1, -1)) return -errno;
    int code = kill(process, number) ? -errno : 0;
    syscall(SYS_setresuid, 0, -1, -1);
    return code;
}

// Starting programs: with three descriptors, no blocked or ignored signal, and if need be a parent-death signal.
#define _GNU_SOURCE
#include "CLinux.h"
#include "spawn_child.h"
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

// `own_group` 2 is for daemons: a session of its own, and / as its working directory.
int linux_spawn(const char *const arguments[], const char *const environment[], const int streams[3], int own_group) {
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_init(&actions);
    posix_spawnattr_init(&attributes);
    for (int i = 0; i < 3; i++) {
        if (streams[i] < 0) posix_spawn_file_actions_addopen(&actions, i, "/dev/null", i ? O_WRONLY : O_RDONLY, 0);
        else posix_spawn_file_actions_adddup2(&actions, streams[i], i);
    }
    posix_spawn_file_actions_addclosefrom_np(&actions, 3);
    if (own_group == 2) posix_spawn_file_actions_addchdir_np(&actions, "/");
    int group = own_group == 2 ? POSIX_SPAWN_SETSID : own_group ? POSIX_SPAWN_SETPGROUP : 0;
    posix_spawnattr_setflags(&attributes, group | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    posix_spawnattr_setpgroup(&attributes, 0);
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    pid_t child = 0;
    int code = posix_spawn(&child, arguments[0], &actions, &attributes, (char *const *)arguments,
                           (char *const *)environment);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return code ? -code : (int)child;
}

// Between fork and exec only calls that are safe after the fork of a program with threads (signal-safety(7)).
void linux_become(const char *const arguments[], const char *const environment[], const int streams[3], pid_t parent,
                  int own_group, int failure) {
    int code = 0;
    if (parent && prctl(PR_SET_PDEATHSIG, SIGKILL)) code = errno;
    // Who started us may have ended before the line above.
    if (!code && parent && getppid() != parent) code = ESRCH;
    struct sigaction none = {.sa_handler = SIG_DFL};
    for (int number = 1; number < NSIG; number++) sigaction(number, &none, NULL);
    // A ctrl-C on the terminal is for the parent alone.
    if (own_group == 1) setpgid(0, 0);
    if (own_group == 2 && (setsid() < 0 || chdir("/"))) code = errno;
    for (int i = 0; i < 3 && !code; i++) {
        int stream = streams[i] >= 0 ? streams[i] : open("/dev/null", (i ? O_WRONLY : O_RDONLY) | O_CLOEXEC);
        if (stream < 0 || dup2(stream, i) < 0) code = errno;
    }
    // CLOSE_RANGE_CLOEXEC would need Linux 5.11. closefrom(3) also does without close_range(2).
    if (!code && failure != 3 && dup3(failure, 3, O_CLOEXEC) < 0) code = errno;
    if (!code) {
        failure = 3;
        closefrom(4);
    }
    sigset_t all;
    sigemptyset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    if (!code) {
        execve(arguments[0], (char *const *)arguments, (char *const *)environment);
        code = errno;
    }
    ssize_t written = write(failure, &code, sizeof code);
    (void)written;
    _exit(127);
}

int linux_spawn_bound(const char *const arguments[], const char *const environment[], const int streams[3]) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC)) return -errno;
    pid_t parent = getpid();
    sigset_t all, before;
    sigfillset(&all);
    // No handler of ours may run in the child.
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t child = fork();
    int code = child < 0 ? errno : 0;
    if (child == 0) linux_become(arguments, environment, streams, parent, 1, ends[1]);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    close(ends[1]);
    ssize_t count = 0;
    // Nothing comes when the program was started: exec closes the other end.
    while (!code && (count = read(ends[0], &code, sizeof code)) < 0 && errno == EINTR) {}
    close(ends[0]);
    if (child < 0) return -code;
    if (count == sizeof code) {
        while (waitpid(child, NULL, 0) < 0 && errno == EINTR) {}
        return -code;
    }
    return (int)child;
}

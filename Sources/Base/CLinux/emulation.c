// Shims for programs of other platforms: the processor's level, and binfmt_misc tables.
#define _GNU_SOURCE
#include "CLinux.h"
#include <errno.h>
#include <linux/mount.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#ifdef __x86_64__
#include <cpuid.h>

static int has(unsigned bits, unsigned wanted) { return (bits & wanted) == wanted; }

// Source: x86-64 psABI, "Micro-architecture levels".
int linux_x86_level(void) {
    unsigned a, b, c, d, basic = 0, extended = 0, structured = 0;
    __get_cpuid(1, &a, &b, &basic, &d);
    __get_cpuid(0x80000001, &a, &b, &extended, &d);
    __get_cpuid_count(7, 0, &a, &structured, &c, &d);
    if (!has(basic, bit_SSE3 | bit_SSSE3 | bit_SSE4_1 | bit_SSE4_2 | bit_POPCNT | bit_CMPXCHG16B) ||
        !has(extended, bit_LAHF_LM))
        return 1;
    if (!has(basic, bit_AVX | bit_FMA | bit_F16C | bit_MOVBE | bit_OSXSAVE) || !has(extended, bit_LZCNT) ||
        !has(structured, bit_AVX2 | bit_BMI | bit_BMI2))
        return 2;
    // XCR0: the registers that the kernel saves.
    __asm__ volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
    if (!has(a, 0x6)) return 2;
    unsigned wide = bit_AVX512F | bit_AVX512BW | bit_AVX512CD | bit_AVX512DQ | bit_AVX512VL;
    return has(structured, wide) && has(a, 0xe0) ? 4 : 3;
}
#else
int linux_x86_level(void) { return 0; }
#endif

static int mount_table(void) {
    int fs = (int)syscall(SYS_fsopen, "binfmt_misc", FSOPEN_CLOEXEC);
    if (fs < 0) return -errno;
    int code = (int)syscall(SYS_fsconfig, fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0);
    if (!code) code = (int)syscall(SYS_fsmount, fs, FSMOUNT_CLOEXEC, 0);
    if (code < 0) code = -errno;
    close(fs);
    return code;
}

int linux_binfmt_table(int users) {
    if (users < 0) return mount_table();
    int *answer = mmap(NULL, sizeof *answer, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (answer == MAP_FAILED) return -errno;
    *answer = -ECHILD;
    sigset_t all, before;
    sigfillset(&all);
    // No handler of ours may run in the child.
    pthread_sigmask(SIG_SETMASK, &all, &before);
    // Only a process with one thread can enter a user namespace. It shares our descriptors, so the mount becomes ours.
    pid_t child = (pid_t)syscall(SYS_clone, CLONE_FILES, 0, 0, 0, 0);
    if (child == 0) {
        // Mounting takes a mount namespace that the user namespace owns.
        *answer = setns(users, CLONE_NEWUSER) || unshare(CLONE_NEWNS) ? -errno : mount_table();
        _exit(0);
    }
    if (child < 0) *answer = -errno;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (child > 0)
        while (waitpid(child, NULL, __WALL) < 0 && errno == EINTR) {}
    int code = *answer;
    munmap(answer, sizeof *answer);
    return code;
}

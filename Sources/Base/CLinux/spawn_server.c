// A process that stays outside a rootless weft's namespaces and starts programs there, as children of weft itself.
#define _GNU_SOURCE
#include "CLinux.h"
#include "spawn_child.h"
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// Sent with four descriptors: the three streams, and a file of the arguments and variables, each ended by a zero byte.
struct request {
    int argument_count, variable_count, own_group, is_bound;
};
enum { DESCRIPTORS = 4 };

// With both, the child has failed and is still to be reaped.
struct reply {
    pid_t child;
    int error;
};

union control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int[DESCRIPTORS]))];
};

static struct reply clone_child(const struct request *request, const char **words, const int streams[3], pid_t parent) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC)) return (struct reply){.error = errno};
    struct reply reply = {.child = (pid_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0)};
    if (reply.child == 0)
        linux_become(words, words + request->argument_count + 1, streams, request->is_bound ? parent : 0, request->own_group,
                     ends[1]);
    if (reply.child < 0) reply = (struct reply){.error = errno};
    close(ends[1]);
    // Nothing comes when the program was started: exec closes the other end.
    while (!reply.error && read(ends[0], &reply.error, sizeof reply.error) < 0 && errno == EINTR) {}
    close(ends[0]);
    return reply;
}

static struct reply start(const struct request *request, const int files[DESCRIPTORS], pid_t parent) {
    struct stat status;
    const char *text = fstat(files[3], &status) ? MAP_FAILED : mmap(NULL, status.st_size, PROT_READ, MAP_SHARED, files[3], 0);
    if (text == MAP_FAILED) return (struct reply){.error = errno};
    int count = request->argument_count + 1 + request->variable_count;
    const char **words = calloc(count + 1, sizeof *words), *next = text;
    for (int i = 0; words && i < count; i++) {
        if (i == request->argument_count) continue;
        words[i] = next;
        next += strlen(next) + 1;
    }
    struct reply reply = words ? clone_child(request, words, files, parent) : (struct reply){.error = ENOMEM};
    free(words);
    munmap((void *)text, status.st_size);
    return reply;
}

// Until the other end is closed, which the end of weft does.
static _Noreturn void serve(int socket, pid_t parent) {
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    // Descriptors 0 to 2 stay occupied, so that none that is received gets such a number.
    for (int i = 0; i <= 3; i++) dup2(socket, i);
    closefrom(4);
    for (;;) {
        struct request request;
        union control control;
        struct iovec part = {&request, sizeof request};
        struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
        ssize_t count = recvmsg(3, &message, MSG_CMSG_CLOEXEC);
        if (count < 0 && errno == EINTR) continue;
        if (count != sizeof request || message.msg_controllen < CMSG_LEN(sizeof(int[DESCRIPTORS]))) _exit(0);
        int files[DESCRIPTORS];
        memcpy(files, CMSG_DATA(&control.header), sizeof files);
        struct reply reply = start(&request, files, parent);
        for (int i = 0; i < DESCRIPTORS; i++) close(files[i]);
        send(3, &reply, sizeof reply, MSG_NOSIGNAL);
    }
}

int linux_start_spawn_server(void) {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends)) return -errno;
    pid_t parent = getpid(), server = fork();
    if (server == 0) serve(ends[1], parent);
    int code = server < 0 ? -errno : ends[0];
    close(ends[1]);
    if (server < 0) close(ends[0]);
    return code;
}

// The number of words, or -errno.
static int write_words(int file, const char *const words[]) {
    int count = 0;
    for (; words[count]; count++) {
        ssize_t size = strlen(words[count]) + 1, written = write(file, words[count], size);
        if (written != size) return written < 0 ? -errno : -ENOMEM;
    }
    return count;
}

static int exchange(int server, struct request request, const int files[DESCRIPTORS]) {
    union control control = {
        .header = {.cmsg_len = CMSG_LEN(sizeof(int[DESCRIPTORS])), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS}};
    memcpy(CMSG_DATA(&control.header), files, sizeof(int[DESCRIPTORS]));
    struct iovec part = {&request, sizeof request};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    if (TEMP_FAILURE_RETRY(sendmsg(server, &message, MSG_NOSIGNAL)) < 0) return -errno;
    struct reply reply;
    if (TEMP_FAILURE_RETRY(recv(server, &reply, sizeof reply, 0)) != sizeof reply) return -EPIPE;
    if (reply.error && reply.child > 0) TEMP_FAILURE_RETRY(waitpid(reply.child, NULL, 0));
    return reply.error ? -reply.error : reply.child;
}

int linux_spawn_through(int server, const char *const arguments[], const char *const environment[], const int streams[3],
                        int own_group, int is_bound) {
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null < 0) return -errno;
    int files[DESCRIPTORS] = {[3] = linux_memfd("command", 0)};
    for (int i = 0; i < 3; i++) files[i] = streams[i] < 0 ? null : streams[i];
    struct request request = {.is_bound = is_bound, .own_group = own_group};
    int code = files[3];
    if (code >= 0) code = request.argument_count = write_words(files[3], arguments);
    if (code >= 0) code = request.variable_count = write_words(files[3], environment);
    if (code >= 0) code = exchange(server, request, files);
    if (files[3] >= 0) close(files[3]);
    close(null);
    return code;
}

// A multi handle driven by epoll, and the sockets of its connections.
#include "internal.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

/// Events taken in one call of weft_pool_run.
enum { events_max = 64 };
/// Idle connections are kept for as many hosts as this, each with its most connections.
enum { pooled_hosts = 2 };

void weft_curl_prepare_thread(void) {
    sigset_t signals;
    sigfillset(&signals);
    // Faults stay deliverable, for the runtime's backtrace.
    const int faults[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGABRT};
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) sigdelset(&signals, faults[i]);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    pthread_setname_np(pthread_self(), "http-client");
    pthread_detach(pthread_self());
}

int weft_curl_wakeup_open(void) { return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK); }

void weft_curl_wakeup_signal(int wakeup) { eventfd_write(wakeup, 1); }

static int64_t now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/// libcurl 7 opens a socket pair for each multi handle and each name lookup without SOCK_CLOEXEC, and has no callback
/// for them. They are recognized by their peer, which is this process.
static void close_socket_pairs_on_exec(void) {
    DIR *directory = opendir("/proc/self/fd");
    if (!directory) return;
    for (struct dirent *entry; (entry = readdir(directory));) {
        int descriptor = atoi(entry->d_name);
        if (descriptor <= STDERR_FILENO || fcntl(descriptor, F_GETFD) != 0) continue;
        struct ucred peer;
        socklen_t size = sizeof peer;
        if (getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid == getpid())
            fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    }
    closedir(directory);
}

static struct weft_socket *find_socket(weft_pool *pool, int socket) {
    for (size_t i = 0; i < pool->socket_count; i++)
        if (pool->sockets[i].descriptor == socket) return &pool->sockets[i];
    return NULL;
}

int weft_pool_open_socket(weft_pool *pool, CURL *user, const struct curl_sockaddr *address) {
    struct weft_socket *sockets = reallocarray(pool->sockets, pool->socket_count + 1, sizeof *sockets);
    if (!sockets) return CURL_SOCKET_BAD;
    pool->sockets = sockets;
    int opened = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    if (opened >= 0) sockets[pool->socket_count++] = (struct weft_socket){.descriptor = opened, .user = user};
    return opened;
}

int weft_pool_close_socket(void *context, curl_socket_t socket) {
    weft_pool *pool = context;
    struct weft_socket *known = find_socket(pool, socket);
    if (known) *known = pool->sockets[--pool->socket_count];
    // A child between fork and exec shares the socket, so close alone would leave it in the epoll set.
    epoll_ctl(pool->epoll, EPOLL_CTL_DEL, socket, NULL);
    return close(socket);
}

void weft_pool_forget_user(weft_pool *pool, CURL *user) {
    for (size_t i = 0; i < pool->socket_count; i++)
        if (pool->sockets[i].user == user) pool->sockets[i].user = NULL;
}

/// libcurl 7.88 reuses a TLS connection whose close_notify is still unread, and relies on repeating the request, which
/// before_request forbids. It does notice a socket that is at its end.
void weft_pool_expire_closed_connections(weft_pool *pool) {
    struct pollfd idle[pool->socket_count + 1];
    nfds_t count = 0;
    for (size_t i = 0; i < pool->socket_count; i++)
        if (!pool->sockets[i].is_watched && !pool->sockets[i].user)
            idle[count++] = (struct pollfd){.fd = pool->sockets[i].descriptor, .events = POLLIN};
    if (count == 0 || poll(idle, count, 0) <= 0) return;
    for (nfds_t i = 0; i < count; i++) {
        if (!idle[i].revents) continue;
        shutdown(idle[i].fd, SHUT_RDWR);
        char unread[4096];
        while (recv(idle[i].fd, unread, sizeof unread, MSG_DONTWAIT) > 0) {}
    }
}

static int watch(CURL *easy, curl_socket_t socket, int what, void *context, void *unused) {
    weft_pool *pool = context;
    struct weft_socket *known = find_socket(pool, socket);
    if (known) known->is_watched = what != CURL_POLL_REMOVE;
    if (what == CURL_POLL_REMOVE) {
        epoll_ctl(pool->epoll, EPOLL_CTL_DEL, socket, NULL);
        return 0;
    }
    if (known)
        known->user = easy;
    else
        close_socket_pairs_on_exec();
    struct epoll_event event = {
        .events = (what & CURL_POLL_IN ? EPOLLIN : 0) | (what & CURL_POLL_OUT ? EPOLLOUT : 0), .data.fd = socket};
    // An error returned here would end all transfers; one that is not watched ends by its timeout.
    if (epoll_ctl(pool->epoll, EPOLL_CTL_MOD, socket, &event) != 0) epoll_ctl(pool->epoll, EPOLL_CTL_ADD, socket, &event);
    return 0;
}

static int set_timer(CURLM *multi, long timeout_ms, void *context) {
    ((weft_pool *)context)->timer = timeout_ms < 0 ? -1 : now_ms() + timeout_ms;
    return 0;
}

weft_pool *weft_pool_new(weft_callbacks callbacks, int wakeup, long host_connections_max, long idle_seconds) {
    weft_pool *pool = malloc(sizeof *pool);
    if (!pool) return NULL;
    *pool = (weft_pool){
        .multi = weft_libcurl.multi_init(), .callbacks = callbacks, .epoll = epoll_create1(EPOLL_CLOEXEC),
        .wakeup = wakeup, .timer = -1, .idle_seconds = idle_seconds};
    close_socket_pairs_on_exec();
    struct epoll_event event = {.events = EPOLLIN, .data.fd = wakeup};
    if (!pool->multi || epoll_ctl(pool->epoll, EPOLL_CTL_ADD, wakeup, &event) != 0) {
        weft_pool_free(pool);
        return NULL;
    }
    weft_libcurl.multi_setopt(pool->multi, CURLMOPT_SOCKETFUNCTION, watch);
    weft_libcurl.multi_setopt(pool->multi, CURLMOPT_SOCKETDATA, pool);
    weft_libcurl.multi_setopt(pool->multi, CURLMOPT_TIMERFUNCTION, set_timer);
    weft_libcurl.multi_setopt(pool->multi, CURLMOPT_TIMERDATA, pool);
    weft_libcurl.multi_setopt(pool->multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
    weft_libcurl.multi_setopt(pool->multi, CURLMOPT_MAX_HOST_CONNECTIONS, host_connections_max);
    weft_libcurl.multi_setopt(pool->multi, CURLMOPT_MAXCONNECTS, host_connections_max * pooled_hosts);
    return pool;
}

void weft_pool_free(weft_pool *pool) {
    if (pool->multi) weft_libcurl.multi_cleanup(pool->multi);
    if (pool->epoll >= 0) close(pool->epoll);
    free(pool->sockets);
    free(pool);
}

void weft_pool_run(weft_pool *pool, int timeout_ms) {
    if (pool->timer >= 0) {
        int64_t left = pool->timer - now_ms();
        if (left < timeout_ms) timeout_ms = left < 0 ? 0 : (int)left;
    }
    struct epoll_event events[events_max];
    int count = epoll_wait(pool->epoll, events, events_max, timeout_ms), running;
    for (int i = 0; i < count; i++) {
        if (events[i].data.fd == pool->wakeup) {
            eventfd_t ignored;
            eventfd_read(pool->wakeup, &ignored);
            continue;
        }
        // On an error libcurl reads and writes too: it finds a response that came before it, and the reason.
        uint32_t ready = events[i].events & (EPOLLERR | EPOLLHUP) ? EPOLLIN | EPOLLOUT : events[i].events;
        int mask = (ready & EPOLLIN ? CURL_CSELECT_IN : 0) | (ready & EPOLLOUT ? CURL_CSELECT_OUT : 0);
        weft_libcurl.multi_socket_action(pool->multi, events[i].data.fd, mask, &running);
    }
    if (pool->timer < 0 || pool->timer > now_ms()) return;
    pool->timer = -1;
    weft_libcurl.multi_socket_action(pool->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    // libcurl calls set_timer only when its first timer changes.
    long next_ms;
    if (pool->timer < 0 && weft_libcurl.multi_timeout(pool->multi, &next_ms) == CURLM_OK)
        set_timer(pool->multi, next_ms, pool);
}

void *weft_pool_next_ended(weft_pool *pool) {
    int left;
    for (CURLMsg *message; (message = weft_libcurl.multi_info_read(pool->multi, &left));) {
        if (message->msg != CURLMSG_DONE) continue;
        weft_transfer *transfer;
        weft_libcurl.easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
        transfer->result = message->data.result;
        return transfer->context;
    }
    return NULL;
}

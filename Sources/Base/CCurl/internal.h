// What the files of this module share: libcurl's functions, and the state of pools and transfers.
#pragma once
#define _GNU_SOURCE
#define CURL_DISABLE_TYPECHECK
#define CURL_DISABLE_DEPRECATION
#include <curl/curl.h>

#include "CCurl.h"

#define WEFT_CURL_FUNCTIONS(F)                                                                                         \
    F(version_info) F(global_init) F(slist_append) F(slist_free_all) F(easy_init) F(easy_setopt) F(easy_getinfo)       \
    F(easy_pause) F(easy_strerror) F(easy_cleanup) F(multi_init) F(multi_setopt) F(multi_add_handle)                   \
    F(multi_remove_handle) F(multi_socket_action) F(multi_timeout) F(multi_info_read) F(multi_cleanup)

struct weft_libcurl {
#define WEFT_MEMBER(name) __typeof__(curl_##name) *name;
    WEFT_CURL_FUNCTIONS(WEFT_MEMBER)
#undef WEFT_MEMBER
};

extern struct weft_libcurl weft_libcurl;

struct weft_socket {
    int descriptor;
    bool is_watched;
    /// The last easy handle that used it, until that is freed: a paused transfer's socket is not watched.
    CURL *user;
};

struct weft_pool {
    CURLM *multi;
    weft_callbacks callbacks;
    int epoll, wakeup;
    long idle_seconds;
    /// When libcurl wants to run, in monotonic milliseconds; -1 for never.
    int64_t timer;
    /// The sockets of all connections.
    struct weft_socket *sockets;
    size_t socket_count;
};

struct weft_transfer {
    weft_pool *pool;
    void *context;
    CURL *easy;
    struct curl_slist *headers, *proxy_headers, *connect_to;
    int64_t upload_left;
    CURLcode result;
    bool is_sent;
    /// TLS handshakes begun on its latest socket.
    int handshakes;
    char detail[CURL_ERROR_SIZE];
};

int weft_pool_open_socket(weft_pool *pool, CURL *user, const struct curl_sockaddr *address);
int weft_pool_close_socket(void *pool, curl_socket_t socket);
void weft_pool_forget_user(weft_pool *pool, CURL *user);
void weft_pool_expire_closed_connections(weft_pool *pool);

// libcurl's multi interface without variadic calls, loaded on demand. A pool and its transfers belong to one thread.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#pragma clang assume_nonnull begin

/// Loads and initializes the library. Returns NULL, or why it can't be used. One call must succeed before any other function.
const char *_Nullable weft_curl_load(const char *file);

/// Detaches and names the calling thread and blocks its signals: OpenSSL's writes can raise SIGPIPE.
void weft_curl_prepare_thread(void);

/// A non-blocking eventfd, or -1.
int weft_curl_wakeup_open(void);
void weft_curl_wakeup_signal(int wakeup);

typedef struct weft_pool weft_pool;
typedef struct weft_transfer weft_transfer;

typedef enum __attribute__((enum_extensibility(closed))) {
    weft_outcome_complete,
    weft_outcome_unknown_host,
    weft_outcome_refused,
    weft_outcome_not_connected,
    weft_outcome_connect_timeout,
    weft_outcome_proxy_authentication,
    weft_outcome_proxy_refused,
    weft_outcome_not_tls,
    weft_outcome_handshake_failed,
    weft_outcome_untrusted,
    weft_outcome_bad_url,
    weft_outcome_closed,
    weft_outcome_lost,
    /// The connection was made, and lost before a byte of the request could be written.
    weft_outcome_unwritten,
} weft_outcome;

enum { WEFT_UPLOAD_LATER = -1, WEFT_UPLOAD_FAILED = -2 };

/// Each gets the transfer's context. False ends the transfer.
typedef struct {
    /// Before each connection attempt, with the numeric address. False skips that address.
    bool (*_Nullable may_connect)(void *context, const char *address, int port);
    /// With the SSL_CTX of a new connection, which has no trusted certificate. Through an https proxy a connection has two
    /// handshakes, and the first is with the proxy.
    bool (*_Nullable handshake)(void *context, void *ssl_context, bool is_first);
    /// Once, just before the request is sent.
    void (*_Nullable connected)(void *context);
    bool (*_Nullable header)(void *context, const uint8_t *line, size_t count);
    bool (*_Nullable download)(void *context, const uint8_t *bytes, size_t count);
    /// Returns the bytes written, 0 to send no more, or WEFT_UPLOAD_*. After LATER, weft_transfer_pause asks again.
    long (*_Nullable upload)(void *context, uint8_t *buffer, size_t capacity);
} weft_callbacks;

/// `wakeup` interrupts weft_pool_run and stays the caller's. NULL without memory or descriptors.
weft_pool *_Nullable weft_pool_new(weft_callbacks callbacks, int wakeup, long host_connections_max, long idle_seconds);
/// Closes all connections. Free the transfers first.
void weft_pool_free(weft_pool *pool);
/// Waits up to `timeout_ms` for an event, and calls the callbacks of the transfers that can proceed.
void weft_pool_run(weft_pool *pool, int timeout_ms);
/// The context of the next transfer that has ended, or NULL.
void *_Nullable weft_pool_next_ended(weft_pool *pool);

/// `target` goes into the request line as it is. `upload_bytes` is -1 without a body. `proxy` is a URL, or empty.
/// `headers` and `proxy_headers` are lines in CURLOPT_HTTPHEADER's syntax, each ended by a line feed.
/// `connect_to` has such lines for CURLOPT_CONNECT_TO. NULL on failure.
weft_transfer *_Nullable weft_transfer_start(
    weft_pool *pool, void *context, const char *method, const char *url, const char *target, const char *headers,
    int64_t upload_bytes, const char *proxy, const char *proxy_headers, const char *connect_to, bool verifies_tls,
    long connect_timeout_ms);
/// Pauses or resumes the download, and resumes the upload. May call `download`. Not from a callback.
void weft_transfer_pause(weft_transfer *transfer, bool is_download_paused);
weft_outcome weft_transfer_outcome(weft_transfer *transfer);
/// libcurl's description of the failure; valid until the transfer is freed.
const char *weft_transfer_detail(weft_transfer *transfer);
/// Closes the connection of a transfer that has not ended. Not from a callback.
void weft_transfer_free(weft_transfer *transfer);

#pragma clang assume_nonnull end

// One request as an easy handle: its options, its callbacks, and what its result means.
#include "internal.h"

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

/// Bytes of one read from a socket, and of one write to it.
static const long buffer_bytes = 256 << 10;
/// CURLOPT_QUICK_EXIT of 7.87: without it, ending a transfer blocks the thread until its name lookup returns.
static const CURLoption quick_exit_option = CURLOPTTYPE_LONG + 322;

static bool may_connect(weft_transfer *transfer, const struct curl_sockaddr *address) {
    char host[128], port[8];
    int flags = NI_NUMERICHOST | NI_NUMERICSERV;
    if (getnameinfo(&address->addr, address->addrlen, host, sizeof host, port, sizeof port, flags) != 0) return false;
    host[strcspn(host, "%")] = 0;
    return transfer->pool->callbacks.may_connect(transfer->context, host, atoi(port));
}

static curl_socket_t open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address) {
    weft_transfer *transfer = context;
    if (transfer->is_sent || !may_connect(transfer, address)) return CURL_SOCKET_BAD;
    transfer->handshakes = 0;
    return weft_pool_open_socket(transfer->pool, transfer->easy, address);
}

static CURLcode handshake(CURL *easy, void *ssl_context, void *context) {
    weft_transfer *transfer = context;
    bool is_first = transfer->handshakes++ == 0;
    return transfer->pool->callbacks.handshake(transfer->context, ssl_context, is_first) ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

static int before_request(void *context, char *remote_ip, char *local_ip, int remote_port, int local_port) {
    weft_transfer *transfer = context;
    // libcurl repeats any request whose reused connection closes without a response, though the server may have
    // executed it. Retries are the caller's decision.
    if (transfer->is_sent) return CURL_PREREQFUNC_ABORT;
    transfer->is_sent = true;
    transfer->pool->callbacks.connected(transfer->context);
    return CURL_PREREQFUNC_OK;
}

static size_t header(char *line, size_t one, size_t count, void *context) {
    weft_transfer *transfer = context;
    return transfer->pool->callbacks.header(transfer->context, (const uint8_t *)line, count) ? count : 0;
}

static size_t download(char *bytes, size_t one, size_t count, void *context) {
    weft_transfer *transfer = context;
    return count && transfer->pool->callbacks.download(transfer->context, (const uint8_t *)bytes, count) ? count : 0;
}

static size_t upload(char *buffer, size_t one, size_t capacity, void *context) {
    weft_transfer *transfer = context;
    if (transfer->upload_left <= 0) return 0;
    if ((int64_t)capacity > transfer->upload_left) capacity = (size_t)transfer->upload_left;
    long count = transfer->pool->callbacks.upload(transfer->context, (uint8_t *)buffer, capacity);
    if (count < 0) return count == WEFT_UPLOAD_LATER ? CURL_READFUNC_PAUSE : CURL_READFUNC_ABORT;
    // The server would take the next request for the rest of this body.
    if (count == 0) weft_libcurl.easy_setopt(transfer->easy, CURLOPT_FORBID_REUSE, 1L);
    transfer->upload_left -= count;
    return (size_t)count;
}

static bool append_lines(struct curl_slist **list, const char *lines) {
    for (const char *end; (end = strchr(lines, '\n')); lines = end + 1) {
        char *line = strndup(lines, (size_t)(end - lines));
        struct curl_slist *longer = line ? weft_libcurl.slist_append(*list, line) : NULL;
        free(line);
        if (!longer) return false;
        *list = longer;
    }
    return true;
}

#define SET(option, value) (weft_libcurl.easy_setopt(transfer->easy, CURLOPT_##option, value) == CURLE_OK)

static bool set_callbacks(weft_transfer *transfer) {
    return SET(PRIVATE, transfer) && SET(ERRORBUFFER, transfer->detail) && SET(OPENSOCKETFUNCTION, open_socket) &&
           SET(OPENSOCKETDATA, transfer) && SET(CLOSESOCKETFUNCTION, weft_pool_close_socket) &&
           SET(CLOSESOCKETDATA, transfer->pool) && SET(SSL_CTX_FUNCTION, handshake) && SET(SSL_CTX_DATA, transfer) &&
           SET(PREREQFUNCTION, before_request) && SET(PREREQDATA, transfer) && SET(HEADERFUNCTION, header) &&
           SET(HEADERDATA, transfer) && SET(WRITEFUNCTION, download) && SET(WRITEDATA, transfer) &&
           SET(READFUNCTION, upload) && SET(READDATA, transfer);
}

/// Redirects, cookies, .netrc, HSTS and Alt-Svc are off by default. HTTP/1.1 gives each blob a connection of its own;
/// one shared HTTP/2 connection would slow them.
static bool set_protocol(weft_transfer *transfer) {
    weft_libcurl.easy_setopt(transfer->easy, quick_exit_option, 1L);
    return SET(PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS)) && SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) &&
           SET(NOSIGNAL, 1L) && SET(HTTPAUTH, (long)CURLAUTH_NONE) && SET(HTTP_CONTENT_DECODING, 0L) &&
           SET(BUFFERSIZE, buffer_bytes) && SET(MAXAGE_CONN, transfer->pool->idle_seconds);
}

/// The handshake callback decides whom to trust; libcurl checks the host name.
static bool set_tls(weft_transfer *transfer, bool verifies) {
    return SET(CAINFO, NULL) && SET(CAPATH, NULL) && SET(PROXY_CAINFO, NULL) && SET(PROXY_CAPATH, NULL) &&
           SET(SSL_SESSIONID_CACHE, 0L) && SET(SSL_VERIFYPEER, verifies ? 1L : 0L) &&
           SET(SSL_VERIFYHOST, verifies ? 2L : 0L) && SET(PROXY_SSL_VERIFYPEER, verifies ? 1L : 0L) &&
           SET(PROXY_SSL_VERIFYHOST, verifies ? 2L : 0L);
}

/// Empty strings, unlike NULL, keep libcurl from reading http_proxy and no_proxy.
static bool set_proxy(weft_transfer *transfer, const char *proxy, const char *headers) {
    return SET(PROXY, proxy) && SET(NOPROXY, "") && SET(SOCKS5_AUTH, (long)CURLAUTH_BASIC) &&
           SET(SUPPRESS_CONNECT_HEADERS, 1L) && SET(HEADEROPT, (long)CURLHEADER_SEPARATE) &&
           append_lines(&transfer->proxy_headers, headers) && SET(PROXYHEADER, transfer->proxy_headers);
}

static bool set_method(weft_transfer *transfer, const char *method) {
    if (strcmp(method, "HEAD") == 0) return SET(NOBODY, 1L);
    if (!SET(CUSTOMREQUEST, method)) return false;
    if (transfer->upload_left < 0) return true;
    return SET(UPLOAD, 1L) && SET(INFILESIZE_LARGE, (curl_off_t)transfer->upload_left) &&
           (transfer->upload_left < buffer_bytes || SET(UPLOAD_BUFFERSIZE, buffer_bytes));
}

weft_transfer *weft_transfer_start(
    weft_pool *pool, void *context, const char *method, const char *url, const char *target, const char *headers,
    int64_t upload_bytes, const char *proxy, const char *proxy_headers, const char *connect_to, bool verifies_tls,
    long connect_timeout_ms) {
    weft_pool_expire_closed_connections(pool);
    weft_transfer *transfer = malloc(sizeof *transfer);
    if (!transfer) return NULL;
    *transfer = (weft_transfer){
        .pool = pool, .context = context, .easy = weft_libcurl.easy_init(), .upload_left = upload_bytes};
    if (transfer->easy && set_callbacks(transfer) && set_protocol(transfer) && set_tls(transfer, verifies_tls) &&
        set_proxy(transfer, proxy, proxy_headers) && set_method(transfer, method) && SET(URL, url) &&
        SET(REQUEST_TARGET, target) && SET(CONNECTTIMEOUT_MS, connect_timeout_ms) &&
        append_lines(&transfer->headers, headers) && SET(HTTPHEADER, transfer->headers) &&
        append_lines(&transfer->connect_to, connect_to) && SET(CONNECT_TO, transfer->connect_to) &&
        weft_libcurl.multi_add_handle(pool->multi, transfer->easy) == CURLM_OK)
        return transfer;
    weft_transfer_free(transfer);
    return NULL;
}

void weft_transfer_pause(weft_transfer *transfer, bool is_download_paused) {
    weft_libcurl.easy_pause(transfer->easy, is_download_paused ? CURLPAUSE_RECV : CURLPAUSE_CONT);
}

static weft_outcome outcome_after_sending(weft_transfer *transfer) {
    long written = 0;
    weft_libcurl.easy_getinfo(transfer->easy, CURLINFO_REQUEST_SIZE, &written);
    switch (transfer->result) {
    case CURLE_OK: return weft_outcome_complete;
    case CURLE_SEND_ERROR: return written ? weft_outcome_lost : weft_outcome_unwritten;
    case CURLE_PARTIAL_FILE:
    case CURLE_GOT_NOTHING:
    // These come from the repetition that open_socket and before_request refuse.
    case CURLE_COULDNT_CONNECT:
    case CURLE_ABORTED_BY_CALLBACK:
    case CURLE_SEND_FAIL_REWIND: return weft_outcome_closed;
    default: return weft_outcome_lost;
    }
}

weft_outcome weft_transfer_outcome(weft_transfer *transfer) {
    if (transfer->is_sent) return outcome_after_sending(transfer);
    long tunnel_status = 0, system_error = 0, socks_error = 0;
    weft_libcurl.easy_getinfo(transfer->easy, CURLINFO_HTTP_CONNECTCODE, &tunnel_status);
    weft_libcurl.easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &system_error);
    weft_libcurl.easy_getinfo(transfer->easy, CURLINFO_PROXY_ERROR, &socks_error);
    if (tunnel_status == 407 || socks_error == CURLPX_USER_REJECTED || socks_error == CURLPX_NO_AUTH)
        return weft_outcome_proxy_authentication;
    if (tunnel_status >= 300) return weft_outcome_proxy_refused;
    switch (transfer->result) {
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL: return weft_outcome_bad_url;
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY: return weft_outcome_unknown_host;
    case CURLE_COULDNT_CONNECT: return system_error == ECONNREFUSED ? weft_outcome_refused : weft_outcome_not_connected;
    case CURLE_OPERATION_TIMEDOUT: return weft_outcome_connect_timeout;
    case CURLE_PROXY: return weft_outcome_proxy_refused;
    case CURLE_PEER_FAILED_VERIFICATION: return weft_outcome_untrusted;
    case CURLE_SSL_CERTPROBLEM: return weft_outcome_handshake_failed;
    case CURLE_SSL_CONNECT_ERROR:
        // libcurl gives OpenSSL's reason only as text.
        if (strstr(transfer->detail, "wrong version number")) return weft_outcome_not_tls;
        return strstr(transfer->detail, strerror(ECONNRESET)) ? weft_outcome_lost : weft_outcome_handshake_failed;
    default: return weft_outcome_lost;
    }
}

const char *weft_transfer_detail(weft_transfer *transfer) {
    return transfer->detail[0] ? transfer->detail : weft_libcurl.easy_strerror(transfer->result);
}

void weft_transfer_free(weft_transfer *transfer) {
    if (transfer->easy) {
        weft_libcurl.multi_remove_handle(transfer->pool->multi, transfer->easy);
        weft_pool_forget_user(transfer->pool, transfer->easy);
        weft_libcurl.easy_cleanup(transfer->easy);
    }
    weft_libcurl.slist_free_all(transfer->headers);
    weft_libcurl.slist_free_all(transfer->proxy_headers);
    weft_libcurl.slist_free_all(transfer->connect_to);
    free(transfer);
}

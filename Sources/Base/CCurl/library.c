// Loads libcurl with dlopen: linking it would map two dozen libraries at every start of the program.
#include "internal.h"

#include <dlfcn.h>
#include <openssl/opensslv.h>
#include <stdio.h>
#include <string.h>

struct weft_libcurl weft_libcurl;

/// 7.80 has CURLOPT_PREREQFUNCTION.
static const unsigned oldest_version = 0x075000;

const char *weft_curl_load(const char *file) {
    void *library = dlopen(file, RTLD_LAZY | RTLD_LOCAL);
    if (!library) return dlerror();
    struct weft_libcurl found;
#define WEFT_FIND(name) \
    if (!(found.name = dlsym(library, "curl_" #name))) return "it has no function curl_" #name;
    WEFT_CURL_FUNCTIONS(WEFT_FIND)
    if (found.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return "curl_global_init failed";
    const curl_version_info_data *version = found.version_info(CURLVERSION_FIRST);
    if (version->version_num < oldest_version) return "it is older than 7.80";
    // Its SSL_CTX is configured with the libssl that this program links.
    char expected[32];
    snprintf(expected, sizeof expected, "OpenSSL/%d.", OPENSSL_VERSION_MAJOR);
    if (!version->ssl_version || strncmp(version->ssl_version, expected, strlen(expected)) != 0)
        return "it is not built with the OpenSSL that weft uses";
    weft_libcurl = found;
    return NULL;
}

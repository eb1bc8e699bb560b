// Asks the processor and the system which instruction sets run.
#include "CSHA256.h"

#if defined(__x86_64__)
#include <cpuid.h>
#elif defined(__aarch64__)
#include <sys/auxv.h>
#endif

unsigned sha256_supported_features(void) {
    unsigned features = 0;
#if defined(__x86_64__)
    // Older runtime libraries do not report "sha" to __builtin_cpu_supports.
    unsigned a, b, c, d;
    if (__builtin_cpu_supports("sse4.1") && __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & bit_SHA))
        features |= sha256_instructions;
    if (__builtin_cpu_supports("avx2")) features |= sha256_avx2;
    if (__builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512bw")) features |= sha256_avx512;
#elif defined(__aarch64__)
    if (getauxval(AT_HWCAP) & HWCAP_SHA2) features |= sha256_instructions;
#endif
    return features;
}

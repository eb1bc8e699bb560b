// Hashes what standard input describes, without a C library, so that clang alone can build it for any processor.
//
// Input, in words of 64 bits: the features, the number of messages, the start and length of each; then the bytes that they
// are cut from. Output: four words for each message.
#include "CSHA256.h"

enum { MESSAGES_MAX = 8192, INPUT_BYTES_MAX = 4 << 20 };

#if defined(__aarch64__)
enum { READ = 63, WRITE = 64, EXIT = 93 };

static long system_call(long number, long a, long b, long c) {
    register long x8 __asm__("x8") = number, x0 __asm__("x0") = a, x1 __asm__("x1") = b, x2 __asm__("x2") = c;
    __asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2) : "memory");
    return x0;
}
#else
enum { READ = 0, WRITE = 1, EXIT = 60 };

static long system_call(long number, long a, long b, long c) {
    __asm__ volatile("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c) : "rcx", "r11", "memory");
    return number;
}

// The kernel enters with a stack that is aligned differently than for a call.
void _start(void) __attribute__((force_align_arg_pointer));
#endif

void *memcpy(void *to, const void *from, size_t count) {
    for (size_t i = 0; i < count; i++) ((char *)to)[i] = ((const char *)from)[i];
    return to;
}

void *memset(void *to, int byte, size_t count) {
    for (size_t i = 0; i < count; i++) ((char *)to)[i] = (char)byte;
    return to;
}

static void transfer(long call, long file, void *bytes, long count) {
    for (long done; count > 0 && (done = system_call(call, file, (long)bytes, count)) > 0; count -= done)
        bytes = (char *)bytes + done;
}

static uint64_t input[INPUT_BYTES_MAX / 8], digests[MESSAGES_MAX][4];
static struct sha256_message messages[MESSAGES_MAX];

void _start(void) {
    transfer(READ, 0, input, sizeof input);
    size_t count = input[1];
    const uint64_t *ranges = input + 2;
    const uint8_t *bytes = (const uint8_t *)(ranges + 2 * count);
    for (size_t i = 0; i < count; i++)
        messages[i] = (struct sha256_message){bytes + ranges[2 * i], ranges[2 * i + 1], NULL, digests[i]};
    sha256_hash_messages(input[0], messages, count);
    transfer(WRITE, 1, digests, count * sizeof digests[0]);
    system_call(EXIT, 0, 0, 0);
}

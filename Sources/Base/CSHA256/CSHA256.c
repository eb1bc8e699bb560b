// Gives messages to lanes, pads them, and picks the compression function that suits the number of busy lanes.
//
// No header of the C library is used, so that the tests can compile this file for another processor.
#include "CSHA256.h"

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "words are byte-swapped when they are read");

enum { STATE_WORDS = 8, BLOCK_WORDS = 16, BLOCK_BYTES = 64, ROUNDS = 64, LANES_MAX = 16 };

/// FIPS 180-4, 4.2.2.
static const uint32_t round_constants[ROUNDS] __attribute__((aligned(64))) = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

/// FIPS 180-4, 5.3.3.
static const uint32_t initial_state[STATE_WORDS] = {
    0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
};

struct lane {
    uint32_t state[STATE_WORDS];
    /// Blocks that follow each other in memory: first the whole ones of the message, then those of `tail`.
    const uint8_t *next;
    size_t blocks;
    const struct sha256_message *message;
    int is_in_tail;
    uint8_t tail[2 * BLOCK_BYTES];
};

/// Compresses `blocks` blocks from `next` into `state`, for as many lanes as it is wide, and changes nothing else.
/// A lane may be given more than once.
typedef void compression(struct lane *const lanes[], size_t blocks);

#define UNROLLED _Pragma("clang loop unroll(full)")

#define NAME compress_portable
#define LANES 1
#define TARGET
#include "vectors.h"

#if defined(__x86_64__)
#define NAME compress_avx2
#define LANES 8
#define TARGET __attribute__((target("avx2")))
#include "vectors.h"

// The tests name another instruction set here, to run sixteen lanes on processors without AVX-512.
#ifndef SIXTEEN_LANES_TARGET
#define SIXTEEN_LANES_TARGET "avx512f,avx512bw"
#endif
#define NAME compress_avx512
#define LANES 16
#define TARGET __attribute__((target(SIXTEEN_LANES_TARGET)))
#include "vectors.h"
#endif

#if defined(__x86_64__) || defined(__aarch64__)
#include "instructions.h"
#endif

struct kernel {
    compression *compress;
    size_t width;
};

/// A vector takes as long with idle lanes as without: about as long as two messages in plain C. Sixteen lanes are estimated
/// to take as long as twelve messages with SHA instructions; eight lanes are slower than those even when all are busy.
static struct kernel choose(unsigned features, size_t busy) {
#if defined(__x86_64__)
    size_t sixteen_from = features & sha256_instructions ? 12 : 2;
    if (features & sha256_avx512 && busy >= sixteen_from) return (struct kernel){compress_avx512, 16};
#endif
#if defined(__x86_64__) || defined(__aarch64__)
    if (features & sha256_instructions && busy >= 2) return (struct kernel){compress_two, 2};
    if (features & sha256_instructions) return (struct kernel){compress_one, 1};
#endif
#if defined(__x86_64__)
    if (features & sha256_avx2 && busy >= 2) return (struct kernel){compress_avx2, 8};
#endif
    return (struct kernel){compress_portable, 1};
}

size_t sha256_lane_count(unsigned features) { return choose(features, LANES_MAX).width; }

/// FIPS 180-4, 5.1.1: the rest of the message, a one bit, zeros, and the length in bits.
static void begin_tail(struct lane *lane) {
    const struct sha256_message *message = lane->message;
    size_t count = message->count, rest = count % BLOCK_BYTES;
    uint64_t bits = __builtin_bswap64(((message->stream ? message->stream->count : 0) + count) * 8);
    __builtin_memset(lane->tail, 0, sizeof lane->tail);
    if (rest > 0) __builtin_memcpy(lane->tail, message->bytes + (count - rest), rest);
    lane->tail[rest] = 0x80;
    lane->blocks = rest + 1 + sizeof bits <= BLOCK_BYTES ? 1 : 2;
    __builtin_memcpy(lane->tail + lane->blocks * BLOCK_BYTES - sizeof bits, &bits, sizeof bits);
    lane->next = lane->tail;
    lane->is_in_tail = 1;
}

static void begin(struct lane *lane, const struct sha256_message *message) {
    int is_begun = message->stream && message->stream->count > 0;
    __builtin_memcpy(lane->state, is_begun ? message->stream->state : initial_state, sizeof lane->state);
    lane->message = message;
    lane->next = message->bytes;
    lane->blocks = message->count / BLOCK_BYTES;
    lane->is_in_tail = 0;
    if (lane->blocks == 0) begin_tail(lane);
}

/// Moves past blocks that were compressed. Returns 1 when that ends the message or piece, whose result is written then.
static int advance(struct lane *lane, size_t blocks) {
    lane->next += blocks * BLOCK_BYTES;
    lane->blocks -= blocks;
    if (lane->blocks > 0) return 0;
    const struct sha256_message *message = lane->message;
    if (!message->digest) {
        __builtin_memcpy(message->stream->state, lane->state, sizeof lane->state);
        message->stream->count += message->count;
        return 1;
    }
    if (!lane->is_in_tail) {
        begin_tail(lane);
        return 0;
    }
    for (int i = 0; i < STATE_WORDS / 2; i++)
        message->digest[i] = (uint64_t)lane->state[2 * i] << 32 | lane->state[2 * i + 1];
    return 1;
}

void sha256_hash_messages(unsigned features, const struct sha256_message *messages, size_t count) {
    struct lane storage[LANES_MAX], *lanes[LANES_MAX];
    // The first `busy` of `lanes` have a message, and at least one block to go.
    size_t busy = 0, started = 0;
    for (size_t width = choose(features, count).width; busy < width && busy < count; busy++) {
        lanes[busy] = &storage[busy];
        begin(lanes[busy], &messages[started++]);
    }
    while (busy > 0) {
        struct kernel kernel = choose(features, busy);
        size_t used = busy < kernel.width ? busy : kernel.width, blocks = SIZE_MAX;
        // Idle lanes repeat the first one, so they read no memory but a message's.
        struct lane *given[LANES_MAX];
        for (size_t i = 0; i < kernel.width; i++) {
            given[i] = lanes[i < used ? i : 0];
            if (given[i]->blocks < blocks) blocks = given[i]->blocks;
        }
        kernel.compress(given, blocks);
        for (size_t i = used; i-- > 0;) {
            if (!advance(lanes[i], blocks)) continue;
            if (started < count) {
                begin(lanes[i], &messages[started++]);
            } else {
                lanes[i] = lanes[--busy];
            }
        }
    }
}

// The compression function with the SHA instructions of x86-64 and Arm. Each of them waits for the one before it in the same
// message, so a second message runs in the gaps.
#pragma once

typedef uint32_t quad __attribute__((vector_size(16)));

/// The eight words of a state, in the order that the instructions want.
struct halves {
    quad first, second;
};

#if defined(__x86_64__)
#include <immintrin.h>
#define SHA_TARGET __attribute__((target("sha,sse4.1")))
#define SHA_INLINE SHA_TARGET static inline __attribute__((always_inline))

SHA_INLINE struct halves load_state(const uint32_t s[STATE_WORDS]) {
    return (struct halves){{s[5], s[4], s[1], s[0]}, {s[7], s[6], s[3], s[2]}};
}

SHA_INLINE void store_state(struct halves state, uint32_t s[STATE_WORDS]) {
    s[5] = state.first[0], s[4] = state.first[1], s[1] = state.first[2], s[0] = state.first[3];
    s[7] = state.second[0], s[6] = state.second[1], s[3] = state.second[2], s[2] = state.second[3];
}

/// `input`: four words of the schedule plus their constants.
SHA_INLINE struct halves four_rounds(struct halves state, quad input) {
    __m128i second = _mm_sha256rnds2_epu32((__m128i)state.second, (__m128i)state.first, (__m128i)input);
    __m128i first = _mm_sha256rnds2_epu32((__m128i)state.first, second, _mm_shuffle_epi32((__m128i)input, 0x0e));
    return (struct halves){(quad)first, (quad)second};
}

/// The four words of the schedule that follow these sixteen.
SHA_INLINE quad next_words(quad w0, quad w1, quad w2, quad w3) {
    quad sum = (quad)_mm_sha256msg1_epu32((__m128i)w0, (__m128i)w1) + __builtin_shufflevector(w2, w3, 1, 2, 3, 4);
    return (quad)_mm_sha256msg2_epu32((__m128i)sum, (__m128i)w3);
}
#else
#include <arm_neon.h>
#define SHA_TARGET __attribute__((target("sha2")))
#define SHA_INLINE SHA_TARGET static inline __attribute__((always_inline))

SHA_INLINE struct halves load_state(const uint32_t s[STATE_WORDS]) {
    return (struct halves){vld1q_u32(s), vld1q_u32(s + 4)};
}

SHA_INLINE void store_state(struct halves state, uint32_t s[STATE_WORDS]) {
    vst1q_u32(s, state.first);
    vst1q_u32(s + 4, state.second);
}

SHA_INLINE struct halves four_rounds(struct halves state, quad input) {
    return (struct halves){
        vsha256hq_u32(state.first, state.second, input), vsha256h2q_u32(state.second, state.first, input)};
}

SHA_INLINE quad next_words(quad w0, quad w1, quad w2, quad w3) {
    return vsha256su1q_u32(vsha256su0q_u32(w0, w1), w2, w3);
}
#endif

SHA_INLINE quad load_big_endian(const uint8_t *place) {
    uint8_t bytes __attribute__((vector_size(16)));
    __builtin_memcpy(&bytes, place, sizeof bytes);
    return (quad)__builtin_shufflevector(bytes, bytes, 3, 2, 1, 0, 7, 6, 5, 4, 11, 10, 9, 8, 15, 14, 13, 12);
}

enum { INTERLEAVED_MAX = 2 };

SHA_INLINE void compress_interleaved(struct lane *const lanes[], size_t blocks, const int width) {
    struct halves states[INTERLEAVED_MAX];
    UNROLLED for (int lane = 0; lane < width; lane++) states[lane] = load_state(lanes[lane]->state);
    for (size_t offset = 0; offset < blocks * BLOCK_BYTES; offset += BLOCK_BYTES) {
        struct halves before[INTERLEAVED_MAX];
        quad schedules[INTERLEAVED_MAX][4];
        UNROLLED for (int lane = 0; lane < width; lane++) before[lane] = states[lane];
        UNROLLED for (int i = 0; i < ROUNDS / 4; i++) {
            quad constants;
            __builtin_memcpy(&constants, &round_constants[4 * i], sizeof constants);
            UNROLLED for (int lane = 0; lane < width; lane++) {
                quad *w = schedules[lane];
                w[i % 4] = i < 4 ? load_big_endian(lanes[lane]->next + offset + sizeof(quad) * i)
                                 : next_words(w[i % 4], w[(i + 1) % 4], w[(i + 2) % 4], w[(i + 3) % 4]);
                states[lane] = four_rounds(states[lane], w[i % 4] + constants);
            }
        }
        UNROLLED for (int lane = 0; lane < width; lane++) {
            states[lane].first += before[lane].first;
            states[lane].second += before[lane].second;
        }
    }
    UNROLLED for (int lane = 0; lane < width; lane++) store_state(states[lane], lanes[lane]->state);
}

SHA_TARGET static void compress_one(struct lane *const lanes[], size_t blocks) { compress_interleaved(lanes, blocks, 1); }
SHA_TARGET static void compress_two(struct lane *const lanes[], size_t blocks) { compress_interleaved(lanes, blocks, 2); }

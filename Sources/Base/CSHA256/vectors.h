// The compression function with one message in each lane of a vector. It is included once for each width, with NAME, LANES
// and TARGET defined: hence no guard.
//
// Vectors are the compiler's own, so that one text becomes vprord and vpternlogd, or shifts, as TARGET allows.

#define ROTATED(word, bits) ((word) >> (bits) | (word) << (32 - (bits)))

// Shuffles stay within groups of 16 bytes, where they are cheapest. These give their indices, group by group.
#if LANES == 8
#define GROUPS(indices) indices(0), indices(1)
#elif LANES == 16
#define GROUPS(indices) indices(0), indices(1), indices(2), indices(3)
#endif
#define LOW_WORDS(g) 4 * g, LANES + 4 * g, 4 * g + 1, LANES + 4 * g + 1
#define HIGH_WORDS(g) 4 * g + 2, LANES + 4 * g + 2, 4 * g + 3, LANES + 4 * g + 3
#define LOW_PAIRS(g) 4 * g, 4 * g + 1, LANES + 4 * g, LANES + 4 * g + 1
#define HIGH_PAIRS(g) 4 * g + 2, 4 * g + 3, LANES + 4 * g + 2, LANES + 4 * g + 3
#define REVERSED(i) i + 3, i + 2, i + 1, i
#define SWAPPED_BYTES(g) REVERSED(16 * g), REVERSED(16 * g + 4), REVERSED(16 * g + 8), REVERSED(16 * g + 12)
#define JOINED_FOURS(a, b) __builtin_shufflevector(a, b, 0, 1, 2, 3, 4, 5, 6, 7)
#define JOINED_EIGHTS(a, b) __builtin_shufflevector(a, b, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15)

TARGET static void NAME(struct lane *const lanes[], size_t blocks) {
#if LANES == 1
    typedef uint32_t words;
#else
    typedef uint32_t words __attribute__((vector_size(4 * LANES)));
#endif
    words state[STATE_WORDS];
    uint32_t columns[STATE_WORDS][LANES];
    const uint8_t *next[LANES];
    // Vectorized, this loop becomes gather instructions, which the microcode of many Intel processors makes slow.
#pragma clang loop vectorize(disable)
    for (int lane = 0; lane < LANES; lane++) {
        next[lane] = lanes[lane]->next;
        for (int i = 0; i < STATE_WORDS; i++) columns[i][lane] = lanes[lane]->state[i];
    }
    __builtin_memcpy(state, columns, sizeof state);
    for (size_t offset = 0; offset < blocks * BLOCK_BYTES; offset += BLOCK_BYTES) {
        words w[BLOCK_WORDS];
#if LANES == 1
        for (int i = 0; i < BLOCK_WORDS; i++) {
            uint32_t word;
            __builtin_memcpy(&word, next[0] + offset + sizeof word * i, sizeof word);
            w[i] = __builtin_bswap32(word);
        }
#else
        typedef uint32_t four __attribute__((vector_size(16)));
        typedef uint8_t bytes __attribute__((vector_size(4 * LANES)));
        // Group g of row r is four words of lane 4g + r. Transposing each group gives four words of all lanes.
        UNROLLED for (int i = 0; i < BLOCK_WORDS; i += 4) {
            words rows[4];
            UNROLLED for (int r = 0; r < 4; r++) {
                four groups[LANES / 4];
                UNROLLED for (int g = 0; g < LANES / 4; g++)
                    __builtin_memcpy(&groups[g], next[4 * g + r] + offset + 4 * i, sizeof groups[g]);
#if LANES == 8
                bytes row = (bytes)JOINED_FOURS(groups[0], groups[1]);
#else
                bytes row = (bytes)JOINED_EIGHTS(JOINED_FOURS(groups[0], groups[1]), JOINED_FOURS(groups[2], groups[3]));
#endif
                rows[r] = (words)__builtin_shufflevector(row, row, GROUPS(SWAPPED_BYTES));
            }
            words low01 = __builtin_shufflevector(rows[0], rows[1], GROUPS(LOW_WORDS));
            words low23 = __builtin_shufflevector(rows[2], rows[3], GROUPS(LOW_WORDS));
            words high01 = __builtin_shufflevector(rows[0], rows[1], GROUPS(HIGH_WORDS));
            words high23 = __builtin_shufflevector(rows[2], rows[3], GROUPS(HIGH_WORDS));
            w[i] = __builtin_shufflevector(low01, low23, GROUPS(LOW_PAIRS));
            w[i + 1] = __builtin_shufflevector(low01, low23, GROUPS(HIGH_PAIRS));
            w[i + 2] = __builtin_shufflevector(high01, high23, GROUPS(LOW_PAIRS));
            w[i + 3] = __builtin_shufflevector(high01, high23, GROUPS(HIGH_PAIRS));
        }
#endif
        // FIPS 180-4, 6.2.2. The schedule keeps its last 16 words.
        words a = state[0], b = state[1], c = state[2], d = state[3], e = state[4], f = state[5], g = state[6], h = state[7];
        for (int first = 0; first < ROUNDS; first += BLOCK_WORDS) {
            UNROLLED for (int i = 0; i < BLOCK_WORDS; i++) {
                words t1 = h + round_constants[first + i] + w[i] + (g ^ (e & (f ^ g))) +
                           (ROTATED(e, 6) ^ ROTATED(e, 11) ^ ROTATED(e, 25));
                words t2 = (ROTATED(a, 2) ^ ROTATED(a, 13) ^ ROTATED(a, 22)) + (b ^ ((a ^ b) & (b ^ c)));
                h = g, g = f, f = e, e = d + t1, d = c, c = b, b = a, a = t1 + t2;
                if (first + BLOCK_WORDS == ROUNDS) continue;
                words early = w[(i + 1) % BLOCK_WORDS], late = w[(i + 14) % BLOCK_WORDS];
                w[i] += (ROTATED(early, 7) ^ ROTATED(early, 18) ^ early >> 3) + w[(i + 9) % BLOCK_WORDS] +
                        (ROTATED(late, 17) ^ ROTATED(late, 19) ^ late >> 10);
            }
        }
        state[0] += a, state[1] += b, state[2] += c, state[3] += d;
        state[4] += e, state[5] += f, state[6] += g, state[7] += h;
    }
    __builtin_memcpy(columns, state, sizeof state);
#pragma clang loop vectorize(disable)
    for (int lane = 0; lane < LANES; lane++)
        for (int i = 0; i < STATE_WORDS; i++) lanes[lane]->state[i] = columns[i][lane];
}

#undef GROUPS
#undef NAME
#undef LANES
#undef TARGET

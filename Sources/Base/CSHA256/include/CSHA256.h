// SHA-256 (FIPS 180-4) of many messages on one core: in the lanes of vector registers, or with interleaved SHA instructions.
#pragma once
#include <stddef.h>
#include <stdint.h>

/// Instruction sets, as bits. Every combination gives the same digests; none at all means plain C.
enum sha256_feature {
    /// The SHA instructions of x86-64 or of 64-bit Arm: two messages, interleaved.
    sha256_instructions = 1,
    /// Eight lanes.
    sha256_avx2 = 2,
    /// Sixteen lanes.
    sha256_avx512 = 4,
};

/// The features that this processor and system run. Ask once: CPUID is slow in a virtual machine.
unsigned sha256_supported_features(void);

/// How many messages `features` hash at once: a power of two.
size_t sha256_lane_count(unsigned features);

/// How far a message that comes in pieces is hashed. It starts as all zeros.
struct sha256_stream {
    uint32_t state[8];
    uint64_t count;
};

/// A whole message, or the next piece of one.
struct sha256_message {
    const uint8_t *bytes;
    size_t count;
    /// Null for a whole message. One call takes at most one piece of a stream.
    struct sha256_stream *stream;
    /// Receives four words: eight bytes of the digest each, the first in the highest place. Null if a piece follows this
    /// one, which must then be one or more whole blocks of 64 bytes.
    uint64_t *digest;
};

/// Hashes `count` messages with `features`, which must be supported. A lane that is done takes the next message, so the
/// lanes stay fullest when the longest messages come first.
void sha256_hash_messages(unsigned features, const struct sha256_message *messages, size_t count);

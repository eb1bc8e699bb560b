// Durations as Go's `time` parses and prints them.
import GoCompat
import Testing

@Suite struct `Go durations` {
    @Test(arguments: [
        ("0", 0), ("+0", 0), ("5s", 5_000_000_000), ("-1.5h", -5_400_000_000_000), ("1h15m30.918s", 4_530_918_000_000),
        (".5s", 500_000_000), ("1.s", 1_000_000_000), ("1us", 1_000), ("1\u{B5}s", 1_000), ("1\u{3BC}s", 1_000),
        ("39h9m14.425s", 140_954_425_000_000), ("0.3333333333333333333h", 1_200_000_000_000),
        ("9223372036854775807ns", Int.max),
    ])
    func `are nanoseconds`(text: String, nanoseconds: Int) {
        #expect(GoDuration.read(text) == nanoseconds)
    }

    @Test(arguments: [
        "", "3", "-", "s", ".", "-.", ".s", "+.s", "1d", "1 s", "3000000h", "9223372036854775808ns", "1e3s",
    ])
    func `are refused`(text: String) {
        #expect(GoDuration.read(text) == nil)
    }

    static let printed: [(Int, String)] = [
        (0, "0s"), (1, "1ns"), (1_100, "1.1\u{B5}s"), (2_200_000, "2.2ms"), (3_300_000_000, "3.3s"),
        (60_000_000_000, "1m0s"), (245_001_000_000, "4m5.001s"), (480_000_000_001, "8m0.000000001s"),
        (3_600_000_000_000, "1h0m0s"), (-1_500_000_000, "-1.5s"), (.max, "2562047h47m16.854775807s"),
        (.min, "-2562047h47m16.854775808s"),
    ]

    @Test(arguments: printed)
    func `are printed`(nanoseconds: Int, text: String) {
        #expect(GoDuration.text(nanoseconds) == text)
    }
}

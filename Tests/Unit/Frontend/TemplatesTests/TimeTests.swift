// Times and durations: expectations are sprig's, and those of Go's package time.
import Templates
import Testing

@Suite struct `Times` {
    @Test(arguments: [
        Example(#"{{ toDate "2006-01-02" "2017-12-31" | date "02/01/2006" }}"#, "31/12/2017"),
        Example(#"{{ toDate "2006-01-02" "2017-12-31" }}"#, "2017-12-31 00:00:00 +0000 UTC"),
        Example(#"{{ toDate "2006-01-02" "no date" }}"#, "0001-01-01 00:00:00 +0000 UTC"),
        Example(#"{{ .time | htmlDate }} {{ htmlDateInZone .time "UTC" }}"#, "2019-06-13 2019-06-13"),
        Example(#"{{ unixEpoch .time }} {{ .time.Unix }} {{ .time.Year }}"#, "1560458379 1560458379 2019"),
        Example(#"{{ date_in_zone "02 Jan 06 15:04 -0700" .time "UTC" }}"#, "13 Jun 19 20:39 +0000"),
        Example(#"{{ dateInZone "02 Jan 06 15:04 MST" 1560458379 "GMT" }}"#, "13 Jun 19 20:39 GMT"),
        Example(#"{{ date_modify "24h" .time }}"#, "2019-06-14 20:39:39 +0000 GMT"),
        Example(
            #"{{ dateModify "1f" .time | date "15:04" }} {{ mustDateModify "-1.5h" .time | date "15:04" }}"#,
            "20:39 19:09"),
        Example(#"{{ "1560458379" | int64 | date "2006-01-02" }} {{ date "2006-01-02" -1 }}"#, "2019-06-13 1969-12-31"),
        Example(
            #"{{ dateModify "0.29h" .time | date "15:04:05.999999999" }} {{ dateModify "0.00000000000000000001h.5s" .time | date "05.9" }}"#,
            "20:57:03 39.5"),
        Example(
            #"{{ .time.UTC }} {{ (.time.AddDate 1 8 0).Format "2006-01-02 15" }} {{ (.time.AddDate 0 -18 18).Format "2006-01-02" }}"#,
            "2019-06-13 20:39:39 +0000 UTC 2021-02-13 20 2017-12-31"),
        Example(
            #"{{ $next := .time.AddDate 0 0 1 }}{{ $next.After .time }} {{ $next.Before .time }} {{ .time.Equal .time.UTC }}"#,
            "true false true"),
        Example(#"{{ typeOf .time }} {{ (toDate "2006" "?").IsZero }}"#, "time.Time true"),
    ])
    func `are read, moved and written`(_ example: Example) throws {
        let text = #"{{ $time := toDate "02 Jan 06 15:04:05 MST" "13 Jun 19 20:39:39 GMT" }}"#
        #expect(try render(text + example.text.replacingTime) == example.expected)
    }

    /// The examples of Go's package time: one moment in many layouts.
    @Test(arguments: [
        ("Mon Jan 2 15:04:05 MST 2006", "Wed Feb 25 11:06:39 PST 2015"), ("3:04PM", "11:06AM"),
        ("03:04 pm", "11:06 am"),
        ("Monday, January _2", "Wednesday, February 25"), ("2006-01-02T15:04:05Z07:00", "2015-02-25T11:06:39-08:00"),
        ("-07 -0700 -07:00:00 Z0700", "-08 -0800 -08:00:00 -0800"), ("05.000 05.999999 05,00", "39.123 39.1234 39,12"),
        ("15h 4m 5s", "11h 6m 39s"), ("002 __2 06 1/2", "056  56 15 2/25"),
        ("Monkey Janet _2006", "Monkey Janet _2015"),
        ("5.0001", "39.0002"),
    ])
    func `take any layout`(_ layout: String, _ expected: String) throws {
        let text =
            #"{{ (toDate "2006-01-02 15:04:05.9999 -0700 MST" "2015-02-25 11:06:39.1234 -0800 PST").Format .layout }}"#
        #expect(try render(text, ["layout": .string(layout)]) == expected)
    }

    @Test(arguments: [
        ("Jan _2 2006 3:04 PM", "feb  4 2010 9:00 PM", "2010-02-04 21:00:00 +0000 UTC"),
        ("January 2, 2006 12:04 AM", "February 29, 2012 12:10 AM", ""),
        ("3:04pm", "12:30am", "0000-01-01 00:30:00 +0000 UTC"),
        ("2006-01-02T15:04:05Z07:00", "2024-02-29T23:59:59.5Z", "2024-02-29 23:59:59.5 +0000 UTC"),
        ("2006-01-02T15:04:05Z07:00", "2024-01-01T00:00:00+05:30", "2024-01-01 00:00:00 +0530 +0530"),
        ("2006 002", "2024 366", "2024-12-31 00:00:00 +0000 UTC"),
        ("06-1-2", "69-3-4", "1969-03-04 00:00:00 +0000 UTC"),
        ("2006 MST", "2024 GMT-3", "2023-12-31 21:00:00 -0300 GMT-3"), ("2006-01-02", "2023-02-29", ""),
        ("2006-01-02", "2023-2-1", ""), ("2006-01-02", "2023-02-01 ", ""), ("2006-01-02", "2023-13-01", ""),
        ("15:04", "24:00", ""), ("2006 002", "2023 366", ""), ("05.000", "01.12", ""), ("Jan", "Foo", ""),
        ("", "x", ""),
    ])
    func `are read by their layout alone`(_ layout: String, _ text: String, _ expected: String) throws {
        let data: [String: TemplateValue] = ["layout": .string(layout), "text": .string(text)]
        guard expected.isEmpty else {
            #expect(try render("{{ mustToDate .layout .text }}", data) == expected)
            return
        }
        #expect(problem(of: "{{ mustToDate .layout .text }}", data).contains("does not match the layout"))
    }

    @Test(arguments: [
        Example(
            #"{{ duration "95" }} {{ duration "61" }} {{ duration "3600" }} {{ duration "93784" }}"#,
            "1m35s 1m1s 1h0m0s 26h3m4s"),
        Example(#"{{ duration 95 }} {{ duration "x" }} {{ duration "-5" }} {{ duration nil }}"#, "1m35s 0s -5s 0s"),
        Example(
            #"{{ durationRound "2h10m5s" }} {{ durationRound "2400h10m5s" }} {{ durationRound "24h5s" }}"#, "2h 3mo 1d"),
        Example(
            #"{{ durationRound "1h" }} {{ durationRound "1.5s" }} {{ durationRound "1s" }} {{ durationRound "x" }}"#,
            "60m 1s 0s 0s"),
        Example(#"{{ durationRound "-9000h" }} {{ durationRound 61000000000 }}"#, "1y 1m"),
    ])
    func `have distances`(_ example: Example) throws {
        #expect(try render(example.text) == example.expected)
    }

    @Test func `of the present come from outside, or not at all`() throws {
        #expect(problem(of: "{{ now }}").contains("`now`: the function is not available here"))
        #expect(problem(of: #"{{ date "2006" "1560458379" }}"#).contains("argument 2 must be a time or the seconds"))
        #expect(
            problem(of: #"{{ dateInZone "2006" 0 "Asia/Tokyo" }}"#).contains(
                "the time zone \"Asia/Tokyo\" is not supported"))
        var engine = TemplateEngine()
        engine.define("now", arguments: 0...0) { _ in .object(TemplateTime(seconds: 1_560_458_379)) }
        try engine.add(#"{{ now | date "2006-01-02" }}"#, as: "t")
        #expect(try engine.render("t", .none) == "2019-06-13")
    }
}

extension String {
    /// `.time` of an example is the variable that the test declares.
    fileprivate var replacingTime: String {
        split(separator: ".time", omittingEmptySubsequences: false).joined(separator: "$time")
    }
}

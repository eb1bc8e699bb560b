// semver and semverCompare: the cases are those that Masterminds/semver 3.3.1 tests itself by.
import Templates
import Testing

@Suite struct `Versions` {
    @Test(arguments: [
        Example(#"{{ $v := semver "1.2.3-alpha.1+123" }}{{ $v.Major }} {{ $v.Minor }} {{ $v.Patch }}"#, "1 2 3"),
        Example(#"{{ $v := semver "v1.2-alpha.1+123" }}{{ $v.Prerelease }} {{ $v.Metadata }}"#, "alpha.1 123"),
        Example(
            #"{{ $v := semver "v1.2" }}{{ $v }} {{ $v.Original }} {{ toString $v | quote }}"#, #"1.2.0 v1.2 "1.2.0""#),
        Example(#"{{ semver "1.2.3" | (semver "1.2.3").Compare }}"#, "0"),
        Example(#"{{ semver "1.2.3" | (semver "1.3.3").Compare }}"#, "1"),
        Example(#"{{ semver "1.4.3" | (semver "1.2.3").Compare }}"#, "-1"),
        Example(#"{{ (semver "1.0.0-rc.2").LessThan (semver "1.0.0-rc.10") }}"#, "true"),
        Example(#"{{ (semver "1.0.0-1").GreaterThan (semver "1.0.0-a") }}"#, "false"),
        Example(#"{{ typeIsLike "semver.Version" (semver "1") }}"#, "true"),
        Example(
            #"{{ $v := semver "v1.2.3+m" }}{{ $v.IncMajor }} {{ $v.IncMinor }} {{ $v.IncPatch }} {{ $v.IncPatch.Original }}"#,
            "2.0.0 1.3.0 1.2.4 v1.2.4"),
        Example(
            #"{{ $v := semver "1.2.3-rc.1" }}{{ $v.IncMajor }} {{ $v.IncMinor }} {{ $v.IncPatch }} {{ $v.IncPatch.Original }}"#,
            "2.0.0 1.3.0 1.2.3 1.2.3"),
    ])
    func `have members`(_ example: Example) throws {
        #expect(try render(example.text) == example.expected)
    }

    static let allowed = [
        "=2.0": "2.0.1", "!=4.1.0": "4.1.1", "!=4.1-alpha": "4.1.0", "!=4.x": "5.1.0", "<11": "0.1.0",
        "<=11": "11.2.3", "<=1.1": "1.1.1", "<=1.1-a": "0.1.0-alpha", ">1.1": "4.1.0", ">11.1": "11.2.1",
        ">1.2.3-alpha.1": "1.3.3-alpha.2", ">=11.1": "11.1.2", ">=0-0": "0.0.1-alpha", "<0-z": "0.0.0-alpha",
        "*": "4.5.6", "*-0": "1.2.3-alpha.1", "2.*": "2.1.1", "~0.0.0": "1.2.3", "~*": "2.1.1", "~1": "1.4",
        "~1.2.3-beta.2": "1.2.4-beta.2", "~1.2.3": "1.2.5", "^1.2.0-alpha.0": "1.2.1-alpha.1", "^1.x": "1.1.1",
        "^0.2.3": "0.2.5", "^0.0.3": "0.0.3", "^0.0": "0.0.3", "^0": "0.2.3", "^0.2.3-beta.2": "0.2.4-beta.2",
        ">1.1, <2": "1.2.1", ">=1.1, <2, !=1.2.3 || > 3": "4.1.2", ">=1.1 <2 !=1.2.3 || >= 3": "3.0.0",
        "1.1 - 2": "1.1.1", "1.5.0 - 4.5": "3.7.0", "1.0.0 - 2.0.0, <=2.0.0": "1.5.0", "=> 1.2": "1.2.0",
        "12.3.34 ~12.3": "12.3.34",
    ]

    static let refused = [
        "=2.0.0": "1.2.3", "!=4.1": "5.1.0-alpha.1", "!=4.1.0": "4.1.0", "!=4.2.x": "4.2.3", "<1.1": "1.1.1",
        "<=1.1": "1.2.3", "<=2.x": "3.0.0", ">11": "11.1.0", ">11.1": "11.1.1", ">0-0": "0.0.1-alpha",
        ">=0": "0.0.1-alpha", "*": "1.2.3-alpha.1", "0.x.x": "1.2.3", "2.1.*": "2.2.1", "~1.2.3": "1.3.4",
        "~1.1": "1.1.1-alpha", "~1.2.3-beta.2": "1.3.4-beta.2", "^1.2.3": "1.2.1", "^1.2.0": "2.2.1",
        "^1.2.0-alpha.2": "1.2.0-alpha.1", "^0.0.0": "1.2.3", "^0.0.3": "0.0.4", "^0.2": "0.5.6", "^0.0": "0.1.4",
        ">1.1, <2": "1.1.1", ">=1.1, <2, !=1.2.3 || > 3": "3.1.2", ">=1.1 <2 !=1.2.3": "1.2.3", "1.1-3": "4.3.2",
    ]

    @Test func `are within a range or not`() throws {
        for (cases, expected) in [(Self.allowed, "true"), (Self.refused, "false")] {
            for (range, version) in cases {
                let data: [String: TemplateValue] = ["range": .string(range), "version": .string(version)]
                #expect(try render("{{ semverCompare .range .version }}", data) == expected, "\(range) \(version)")
            }
        }
    }

    @Test(arguments: [
        "badConstraint", "", " ", ">= bar", "BAR >= 1.2.3", "12.3.4.1234", "12.3.34~ 1.2.3", ">", "1,", "1 ||", "!1",
        "99999999999999999999",
    ])
    func `need a range that is one`(_ range: String) {
        let problem = problem(of: "{{ semverCompare .range \"1.2.3\" }}", ["range": .string(range)])
        #expect(problem.contains("is not a version constraint"), "\(problem)")
    }

    @Test(arguments: [
        "badVersion", "", "v", "1.2.3.4", "1..2", "1.2.3-", "1.2.3-a..b", "1.2.3-01", "1.2.3+", "-1", "1.2.3 ",
        "99999999999999999999.0.0", "1.2.3-é",
    ])
    func `are refused when they are none`(_ version: String) {
        let problem = problem(of: "{{ semver .version }}", ["version": .string(version)])
        #expect(problem.contains("is not a semantic version"), "\(problem)")
    }
}

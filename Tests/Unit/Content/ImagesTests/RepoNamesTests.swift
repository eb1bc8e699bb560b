// Several names of one repo, and the one that counts.
import Images
import Testing

@Suite struct `A repo of several names` {
    private static let names = RepoNames(groups: [
        ["registry.example.com", "10.0.0.9:5000"], ["hub.example.com/team/shop", "mirror:80/shop"],
    ])

    @Test(arguments: [
        ("registry.example.com/shop", "registry.example.com/shop"), ("10.0.0.9:5000/a/b", "registry.example.com/a/b"),
        ("mirror:80/shop", "hub.example.com/team/shop"), ("mirror:80/shop/api", "hub.example.com/team/shop/api"),
        ("mirror:80/shopping", "mirror:80/shopping"), ("10.0.0.9:50001/a", "10.0.0.9:50001/a"),
        ("localhost:5080/shop", "localhost:5080/shop"),
    ])
    func `has the first of them`(repo: String, expected: String) {
        #expect(Self.names.name(of: repo) == expected)
        #expect(Self.names.name(of: expected) == expected)
    }

    @Test func `is all that its names mean`() {
        #expect(Self.names.names(of: "10.0.0.9:5000/a") == ["registry.example.com/a", "10.0.0.9:5000/a"])
        #expect(Self.names.names(of: "hub.example.com/team/shop") == ["hub.example.com/team/shop", "mirror:80/shop"])
        #expect(Self.names.names(of: "hub.example.com/team") == ["hub.example.com/team"])
    }

    @Test func `has them in whatever order they are listed`() {
        let listed = RepoNames(groups: [["b", "z", "y"], ["c"], ["a", "x"]])
        #expect(listed.text == "a x, b y z")
        #expect(RepoNames(text: listed.text).groups == [["a", "x"], ["b", "y", "z"]])
        #expect(RepoNames(text: "").groups.isEmpty)
    }
}

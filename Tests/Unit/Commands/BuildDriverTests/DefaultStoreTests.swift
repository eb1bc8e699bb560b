// Where the store is for root and for other users.
import Testing

@testable import CommandOptions

@Suite struct `The default store` {
    @Test func `of root ignores the home`() {
        #expect(DefaultStore.path(user: 0, ["HOME": "/home/ci", "XDG_DATA_HOME": "/data"]) == "/var/lib/weft")
    }

    @Test(arguments: [
        (["HOME": "/home/ci"], "/home/ci/.local/share/weft"), (["HOME": "/"], "/.local/share/weft"),
        (["HOME": "/home/ci", "XDG_DATA_HOME": "/data"], "/data/weft"),
        (["HOME": "/home/ci", "XDG_DATA_HOME": "data"], "/home/ci/.local/share/weft"),
    ])
    func `of another user is in their data directory`(_ environment: [String: String], _ path: String) {
        #expect(DefaultStore.path(user: 65_534, environment) == path)
    }
}

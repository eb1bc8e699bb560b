// YAML's other ways to write the same config.
import Settings
import Testing

struct SpellingTests {
    private func client(_ work: String) throws -> ClientSettings {
        try ClientSettings.read(
            "certificate: c.pem\nkey: c.key\nauthority: a.pem\njoin: ['127.0.0.1:5090']\nclass: default\nwork: \(work)",
            from: SettingsSource(file: "mesh.yaml", folder: "", cores: 2, memory: 1 << 30) { _ in true })
    }

    @Test(arguments: [
        "{verify: True, emulate: FALSE, slots: 10}", "{verify: yes, emulate: No, slots: 1_0}",
        "{verify: ON, emulate: 'off', slots: +10}", "{verify: true, emulate: false, slots: 10} # not &a or *a",
        "{<<: [{verify: &a true, slots: 3}, {verify: false, emulate: *a}], emulate: false, slots: 10}",
        "{slots: 10, <<: [&a {verify: true, emulate: false, slots: 3}, *a]}",
    ])
    func `give the same settings`(work: String) throws {
        #expect(try client(work) == client("{verify: true, emulate: false, slots: 10}"))
        #expect(try client(work) != client("{slots: 10}"))
    }
}

// The Stapel messages whose bytes are pinned.
import MeshProtocol
import Stages

extension GoldenMessages {
    static func temporary(_ id: String) -> RunMount {
        .cache(
            id: id, from: nil, source: "/", target: "/m", sharing: .temporary, readOnly: false, mode: nil, uid: nil,
            gid: nil)
    }

    static var stapel: StapelWork {
        var git = GitFiles(
            context: .sources(["k"]), directory: "/app", isSingleFile: true,
            removed: [Array("a".utf8), Array("b/c".utf8)],
            owner: "u", group: "g")
        git.isPatch = true
        let imported = ImportedFiles(
            source: StageIndex(image: 1, number: 2),
            selection: ImportSelection(add: "/a", includes: ["i"], excludes: ["e"]),
            to: "/t", owner: "1", group: "2")
        let commands = StapelCommands(
            language: .bash, items: ["true"], environment: ["A=b"],
            mounts: [temporary("t"), .ssh(agent: "s", target: "/s", mode: 0o600, uid: 1, gid: 2)],
            network: .none, wantsHostNetwork: true)
        return StapelWork(emptied: ["/m"], git: [git], imports: [imported], commands: commands)
    }

    /// With the optional fields.
    static var keepingStapel: StapelWork {
        var git = GitFiles(context: nil, directory: "/")
        git.edited = [Array("a".utf8)]
        var commands = StapelCommands(language: .bash, items: [], network: .none)
        commands.keptMountPoints = ["/m"]
        return StapelWork(git: [git], commands: commands)
    }

    static let patchQuery = PatchQuery(
        build: "b", partition: "ci", layers: [blob],
        check: PatchCheck(before: 1, after: 2, owner: "u", group: "g", conflicts: [[PathProbe([97], .metadataSet)]]))

    static var interpretersCard: NodeInfo {
        var card = lockingCard
        card.interpreters = [.bash, .ansible]
        return card
    }
}

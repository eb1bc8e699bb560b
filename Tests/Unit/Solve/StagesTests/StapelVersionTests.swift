// Which Stapel work a node of protocol version 4 would misread.
import Stages
import Testing

@Suite struct `Stapel work` {
    @Test(arguments: ["edited", "globs", "mount points", "none"])
    func `needs version 5 only for its new fields`(field: String) {
        var git = GitFiles(context: nil, directory: "/")
        git.edited = field == "edited" ? [[97]] : []
        var selection = ImportSelection(add: "/a")
        selection.hasRsyncGlobs = field == "globs"
        var commands = StapelCommands(language: .bash, items: ["true"])
        commands.keptMountPoints = field == "mount points" ? ["/m"] : []
        let imported = ImportedFiles(source: StageIndex(image: 0, number: 0), selection: selection, to: "/a")
        let work = StageWork.stapel(StapelWork(git: [git], imports: [imported], commands: commands))
        #expect(ProtocolVersion.required(for: work, origins: nil, ignoresCache: false) == (field == "none" ? 4 : 5))
    }
}

// What a node accepts of Stapel work, and what goes into its key.
import Digests
import MeshProtocol
import RPC
import Stages
import Testing

@Suite struct `Stapel work on the wire` {
    private typealias Change = (inout StapelWork) -> Void

    private func changed(_ change: Change) -> StageWork {
        var work = GoldenMessages.stapel
        change(&work)
        return .stapel(work)
    }

    private func order(_ work: StageWork) -> ExecRequest {
        ExecRequest(
            stage: StageIndex(image: 0, number: 1), title: Drawn.title, digest: nil, work: work,
            parent: StageContent(root: .scratch), sources: [:], isRemembered: false, origins: nil)
    }

    @Test func `with a path of the host is rejected, and the path is not sent`() {
        let bytes = changed { $0.commands?.mounts = [.hostPath(path: "/~", target: "/m", build: "b")] }.encoded
        let error = #expect(throws: MessageError.self) { try StageWork(encoded: bytes) }
        #expect(error?.description.contains("a node never mounts its own files") == true)
        #expect(!bytes.contains(UInt8(ascii: "~")))
    }

    @Test(arguments: ["", "relative", "/a/../..", "/a//b", "/a\0"])
    func `with a path that is not absolute and cleaned is rejected`(path: String) {
        let changes: [Change] = [
            { $0.emptied = [path] }, { $0.git[0].directory = path }, { $0.imports[0].to = path },
            { $0.imports[0].selection.add = path },
        ]
        for change in changes { #expect(throws: MessageError.self) { try StageWork(encoded: changed(change).encoded) } }
    }

    @Test(arguments: ["", "/a", "../a", "a/./b"])
    func `that removes a path outside its mapping is rejected`(path: String) {
        let work = changed { $0.git[0].removed = [Array(path.utf8)] }
        #expect(throws: MessageError.self) { try StageWork(encoded: work.encoded) }
    }

    @Test func `may remove more files than a list has elements`() throws {
        let removed = (0...MessageLimits.elementsMax).map { Array("\($0)".utf8) }
        let files = GitFiles(context: nil, directory: "/", removed: removed)
        #expect(try GitFiles(encoded: files.encoded).removed.elementsEqual(removed))
    }

    @Test func `may need no more writes of a cache mount than the limit`() {
        let writes = Array(repeating: GoldenMessages.blob, count: CacheMountNeed.countMax + 1)
        let need = CacheMountNeed(cache: GoldenMessages.blob, writes: writes)
        #expect(throws: MessageError.self) { try CacheMountNeed(encoded: need.encoded) }
    }

    @Test func `goes to no node that claims to be the client`() throws {
        var card = Drawn.card
        card.interpreters = [.bash, .client]
        #expect(try NodeInfo(encoded: card.encoded).interpreters == .bash)
    }

    @Test func `has another key after any change that can change its files`() throws {
        let changes: [Change] = [
            { _ in }, { $0.emptied = [] }, { $0.git[0].context = .sources(["l"]) }, { $0.git[0].directory = "/b" },
            { $0.git[0].isSingleFile = false }, { $0.git[0].isPatch = false }, { $0.git[0].owner = "" },
            { $0.git[0].group = "" }, { $0.git[0].removed = [Array("ab/c".utf8)] }, { $0.imports[0].to = "/u" },
            { $0.imports[0].owner = "" }, { $0.imports[0].group = "" }, { $0.imports[0].selection.add = "/b" },
            { $0.imports[0].selection.includes = [] }, { $0.imports[0].selection.excludes = [] },
            { $0.imports[0].source = StageIndex(image: 1, number: 3) }, { $0.commands = nil },
            { $0.commands?.language = .ansible }, { $0.commands?.items = ["tr", "ue"] },
            { $0.commands?.environment = [] }, { $0.commands?.network = .host },
            { $0.commands?.mounts[0] = GoldenMessages.temporary("other") },
            { $0.commands?.mounts[0] = .hostPath(path: "/p", target: "/m", build: "one") },
            { $0.commands?.mounts[0] = .hostPath(path: "/p", target: "/m", build: "two") },
            { $0.commands?.mounts[1] = .ssh(agent: "other", target: "/s", mode: 0o600, uid: 1, gid: 2) },
        ]
        let sources = [2, 3].map {
            (StageIndex(image: 1, number: $0), [StepOrigins.word(for: BlobDigest(of: [UInt8($0)]))])
        }
        let origins = StepOrigins(platform: nil, below: [], sources: Dictionary(uniqueKeysWithValues: sources))
        let keys = try changes.map { try #require(try order(changed($0)).key(by: origins) { $0.description }) }
        #expect(Set(keys).count == changes.count)
    }
}

// Signed revocation lists are merged: only an explicit undo lifts an entry, in whatever order the lists arrive.
import Testing

@testable import PKI

@Suite struct `Merged revocations` {
    private let authority: MeshAuthority

    init() throws { authority = try MeshAuthority.create(name: "mesh", now: 1_000_000) }

    private func merged(_ texts: [String]) -> Revocations {
        var all = Revocations()
        for text in texts { all.merge(text, by: authority.certificate) }
        return all
    }

    private func sign(_ file: String, _ edit: Revocations.Edit?, at now: Int64, mesh: [String] = []) throws -> String {
        let list = try merged(mesh).next(after: file, edit, by: authority, now: now)
        return try #require(list).text
    }

    private func revoked(_ texts: String...) -> [String] {
        let all = merged(texts)
        for other in [merged(texts.reversed()), merged([all.text]), merged(texts + texts)] {
            #expect(other.digest == all.digest && other.current == all.current)
        }
        return all.current.entries.keys.map(DenyList.subject).sorted()
    }

    @Test(arguments: ["ann", String(repeating: "4c", count: 20)])
    func `survive a CA that was restored, until they are lifted`(subject: String) throws {
        let lost = try sign(DenyList.heading, .revoke(subject, reason: "left"), at: 10)
        let restored = try sign(DenyList.heading, .revoke("bob", reason: ""), at: 20)
        #expect(revoked(lost, restored).count == 2)
        let synced = try sign(restored, nil, at: 30, mesh: [lost])
        #expect(revoked(synced).count == 2 && merged([lost, restored, synced]).lists.count == 1)
        let lifted = try sign(synced, .lift(subject), at: 30)
        let later = try sign(lifted, nil, at: 40)
        #expect(revoked(lost, later) == ["bob"])
    }

    @Test func `are not lifted by an undo that came before them`() throws {
        let backup = try sign(sign("", .revoke("ann", reason: ""), at: 10), .lift("ann"), at: 20)
        let again = try sign(backup, .revoke("ann", reason: ""), at: 30)
        let restored = try sign(backup, nil, at: 40)
        #expect(revoked(again, restored) == ["ann"])
    }

    @Test func `stay lifted when a restored CA hears of the undo`() throws {
        let backup = try sign("", .revoke("ann", reason: ""), at: 10)
        let synced = try sign(backup, nil, at: 5, mesh: [sign(backup, .lift("ann"), at: 20)])
        #expect(revoked(backup, synced) == [])
    }

    @Test func `keep both lists of one second, and a line that was deleted by hand`() throws {
        let ann = try sign("", .revoke("ann", reason: "x"), at: 10)
        let bob = try sign("", .revoke("bob", reason: "x"), at: 10)
        let edited = try sign(ann.replacing("name ann", with: "name eve"), nil, at: 20)
        #expect(revoked(ann, bob, edited) == ["ann", "bob", "eve"])
    }

    @Test func `honour the undo of an older program, which only omits the line`() throws {
        let first = try sign("", .revoke("ann", reason: ""), at: 10)
        let rest = try #require(DenyList.text(first, without: "ann"))
        let older = try SignedDenyList(signing: rest, by: authority, now: 20).text
        let upgraded = try sign(older, .revoke("bob", reason: ""), at: 30)
        #expect(revoked(first, older) == [] && revoked(first, upgraded) == ["bob"])
    }
}

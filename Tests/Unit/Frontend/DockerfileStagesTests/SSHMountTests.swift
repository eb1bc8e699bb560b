// `RUN --mount=type=ssh` with an agent.
import DockerfileStages
import Stages
import Testing

@Suite struct `SSH mounts` {
    private func stages(_ flags: String, agent: String?, staged: Bool = false) throws -> [Stage] {
        try lower(recipe("FROM base\nWORKDIR /w\nRUN \(flags) x\n", staged: staged, sshAgent: agent)).stages
    }

    @Test(arguments: [
        ("", RunMount.ssh(agent: "a", target: "/run/buildkit/ssh_agent.0", mode: 0o666, uid: 0, gid: 0)),
        (",id=default,target=s,uid=5", .ssh(agent: "a", target: "/w/s", mode: 0o600, uid: 5, gid: 0)),
        (",target=/s,gid=6,mode=0660", .ssh(agent: "a", target: "/s", mode: 0o660, uid: 0, gid: 6)),
        (
            ",id=other --mount=type=ssh",
            .ssh(agent: "a", target: "/run/buildkit/ssh_agent.1", mode: 0o666, uid: 0, gid: 0)
        ),
    ])
    func `take their options`(options: String, expected: RunMount) throws {
        let mounts = try stages("--mount=type=ssh" + options, agent: "a").flatMap(\.work.mounts)
        #expect(mounts.map { "\($0)" } == ["\(expected)"])
    }

    @Test func `show no agent's id among their inputs`() throws {
        let words = try stages("--mount=type=ssh", agent: "the-id").flatMap(\.rule.inputs).flatMap(\.words)
        #expect(words.contains(.text("ssh")) && !words.contains(.text("the-id")))
    }

    @Test(arguments: ["--mount=type=ssh", "--mount=type=ssh,required"])
    func `leave digests and input records of staged images alone`(flags: String) throws {
        let all = try [nil, "a", "b"].map { try stages(flags, agent: $0, staged: true) }
        #expect(all[1].flatMap(\.work.sshAgents) == ["a"])
        #expect(all.allSatisfy { $0.map(\.selection) == all[0].map(\.selection) })
        #expect(all.allSatisfy { $0.map(\.rule) == all[0].map(\.rule) })
    }

    @Test func `give each agent step keys of its own`() throws {
        let names = try [nil, "a", "b", "a"].map { try stages("--mount=type=ssh", agent: $0).map(\.rule) }
        #expect(names[0] != names[1] && names[1] != names[2] && names[1] == names[3])
    }
}

// `--docker-options` in docker's spellings: what is applied, ignored with a warning, and refused.
import CommandSupport
import Testing

@testable import ImageCommands

@Suite struct `Docker options` {
    @Test(arguments: [
        "-e A=b=c", "-eA=b=c", "-e=A=b=c", "--env A=b=c", "--env=A=b=c", "-ie A=b=c", " --rm\n\t-qieA=b=c ",
    ])
    func `take a value in every spelling`(_ text: String) throws {
        #expect(try DockerOptions(text).variables == ["A=b=c"])
    }

    @Test func `keep quotes, and take a value that looks like an option`() throws {
        let options = try DockerOptions("-e A='b' --entrypoint --rm")
        #expect(options.variables == ["A='b'"] && options.entrypoint == "--rm")
        #expect(try DockerOptions("--entrypoint= --rm").entrypoint == "")
    }

    @Test func `use the last of repeated values`() throws {
        let options = try DockerOptions("-u 1 --user 2:3 -w /a -w/b --net host --network=none -m 1g -m 1.5k --cpus .5")
        #expect(options.user == "2:3" && options.workingDirectory == "/b" && !options.hasNetwork)
        #expect(options.memory == 1_536)
        #expect(options.processors == 0.5)
    }

    @Test(arguments: [
        "--rm -i -q --no-healthcheck --restart no", "-d=false --privileged=0 --tty=false",
        "--read-only --read-only=false",
        "-m 0 --cpus 0 --pids-limit -1 --shm-size 0", "--network host --user= --workdir=",
    ])
    func `accept what is the default`(_ text: String) throws {
        #expect(try DockerOptions(text) == DockerOptions(""))
    }

    @Test(arguments: [
        ("-v /a:/b/ -v /a:/b", DockerMount(source: .host("/a", creates: true), target: "/b")),
        ("--volume=.:/b:z,ro", DockerMount(source: .host(".", creates: true), target: "/b", isReadOnly: true)),
        (
            "--mount dst=/b,\"src=/a,1\",Type=bind,ro=0",
            DockerMount(source: .host("/a,1", creates: false), target: "/b")
        ),
        (
            "--mount type=tmpfs,target=/b,tmpfs-size=1k,readonly",
            DockerMount(source: .tmpfs(size: 1_024), target: "/b", isReadOnly: true)
        ),
        ("--tmpfs /b:rw,exec,size=2k", DockerMount(source: .tmpfs(size: 2_048), target: "/b")),
        ("--shm-size=1kb", DockerMount(source: .tmpfs(size: 1_024), target: "/dev/shm")),
    ])
    func `read a mount`(_ text: String, _ mount: DockerMount) throws {
        #expect(try DockerOptions(text).mounts == [mount])
    }

    @Test(arguments: [
        ("-it", "-t"), ("--init", "--init"), ("--name job", "--name"), ("--rm=false", "--rm"), ("-p 80:80/tcp", "-p"),
        ("--net bridge", "--net"),
    ])
    func `warn of what is ignored`(_ text: String, _ name: String) throws {
        #expect(try DockerOptions(text).warnings.map { $0.contains(" \(name) has no effect") } == [true])
    }

    @Test(arguments: [
        ("-itd", "-d is not supported"), ("--cap-add ALL", "--cap-add is not supported"), ("-x", "-x is not supported"),
        ("--privileged --rm", "--privileged is not"), ("--restart=always", "--restart is not"),
        ("-e", "-e needs a value"),
        ("-e 'A=b c'", "also inside quotes"), ("--", "is not an option"), ("-e =b", "NAME=VALUE"),
        ("-w src", "absolute"),
        ("--rm=maybe", "true or false"), ("--add-host db", "HOST:ADDRESS"), ("--network ci", "host or none"),
        ("-p 80:8080", "mapped"), ("-p 80", "mapped"), ("-p 127.0.0.1:80:80", "mapped"), ("--publish=", "mapped"),
        ("-v data:/b", "volumes"), ("-v /b", "volumes"), ("-v :/b", "SOURCE:TARGET"), ("-v /a:b", "absolute"),
        ("-v /a:/b/..", "below /"), ("-v /a:/b:shared", "\"shared\""), ("-v /a:/b --tmpfs /b", "another mount"),
        ("--mount src=a,dst=/b", "volumes"), ("--mount type=bind,dst=/b", "source=PATH"),
        ("--mount type=tmpfs", "target"),
        ("--mount type=tmpfs,src=/a,dst=/b", "\"src\""), ("--tmpfs /b:uid=1", "\"uid=1\""), ("-m much", "a size"),
        ("--cpus nan", "a number"), ("--cpus 1e300", "a number"),
    ])
    func `refuse the rest by name`(_ text: String, _ message: String) {
        let error = #expect(throws: UsageError.self) { try DockerOptions(text) }
        #expect(error?.description.contains(message) == true)
    }

    @Test func `read an env file literally`() throws {
        var variables = ContainerVariables(inherited: ["HAVE": "mine"])
        try variables.add(file: Array("\u{FEFF}A=\"b c\" \r\n\n # D=e\n\tHAVE\nLACK\nEMPTY=\nGONE=1".utf8), at: "env")
        variables.add("GONE")
        #expect(variables.entries == ["A=\"b c\" ", "HAVE=mine", "EMPTY="])
        #expect(variables.names == ["A", "HAVE", "EMPTY", "GONE"])
    }

    @Test(arguments: [Array("\nexport A=secret".utf8), Array("\n=secret".utf8), [10, 0xFF]])
    func `name the bad line of an env file without its value`(_ bytes: [UInt8]) throws {
        var variables = ContainerVariables(inherited: [:])
        let error = try #require(throws: UsageError.self) { try variables.add(file: bytes, at: "env") }
        #expect(error.description.contains("env:2:") && !error.description.contains("secret"))
    }
}

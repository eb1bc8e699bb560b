// The values of docker's flags, read as buildx reads them.
import DockerFlags
import Images
import Projects
import Stages
import Testing

@Suite struct `The request of docker's flags` {
    private static let directories: Set = ["/w", "/w/app", "/w/../up", "/srv", "/w/github.com/here"]

    private func request(
        _ context: String = ".", in environment: [String: String] = [:], _ set: (inout RequestFlags) -> Void = { _ in }
    ) throws -> DockerBuildRequest {
        var flags = RequestFlags(context: context)
        set(&flags)
        let host = CallerHost(environment: environment, workingDirectory: "/w", platform: try Platform("linux/s390x")) {
            Self.directories.contains($0)
        }
        return try flags.request(on: host)
    }

    private func failure(_ context: String = ".", _ set: (inout RequestFlags) -> Void = { _ in }) -> String {
        do { return "accepted: \(try request(context, set).context)" } catch { return "\(error)" }
    }

    @Test(arguments: [
        (".", ContextAddress.directory("/w")), ("./app/", .directory("/w/app")), ("../up", .directory("/w/../up")),
        ("/srv", .directory("/srv")), ("-", .standardInput), ("git@h.test:a/b#v1", .git("git@h.test:a/b#v1")),
        ("https://h.test/a.git#v1:d", .git("https://h.test/a.git#v1:d")), ("ssh://h.test/a", .git("ssh://h.test/a")),
        ("https://h.test/a.tar#b.git", .url("https://h.test/a.tar#b.git")),
        ("github.com/a/b#v1", .git("https://github.com/a/b.git#v1")),
        ("github.com/here", .directory("/w/github.com/here")),
    ])
    func `tells contexts apart`(text: String, address: ContextAddress) throws {
        #expect(try request(text).context == address)
    }

    @Test func `refuses a context that can't be read`() {
        #expect(failure("missing").contains("\"missing\" is not a directory"))
        #expect(failure("").contains("is not a directory"))
        #expect(failure("-") { $0.file = "-" }.contains("both the context and the Dockerfile"))
    }

    @Test func `takes arguments from the flags and the environment`() throws {
        let environment = ["B": "outer", "E": "", "OTHER": "x", "SOURCE_DATE_EPOCH": "7"]
        func arguments(_ texts: [String]) throws -> [String] {
            try request(in: environment) { $0.buildArguments = texts }.arguments.map { $0.name + "=" + $0.value }
        }
        #expect(
            try arguments(["Z=1", "Z=a=b", "B", "E", "UNSET", "A=kept", "A"])
                == ["A=kept", "B=outer", "E=", "SOURCE_DATE_EPOCH=7", "Z=a=b"])
        #expect(try arguments(["SOURCE_DATE_EPOCH=9"]) == ["SOURCE_DATE_EPOCH=9"])
        #expect(try request(in: ["SOURCE_DATE_EPOCH": ""]).arguments == [])
        #expect(failure { $0.buildArguments = ["=x"] }.contains("has no name"))
    }

    @Test(arguments: [
        ("id=SET", Secret.Source.environment("SET")), ("id=unset", .file("/w/unset")), ("id=SET,src=f", .file("/w/f")),
        ("ID=a,Source=/f", .file("/f")), ("id=a,\"src=b,c\"", .file("/w/b,c")), ("id=a,env=V", .environment("V")),
        ("type=env,id=a,src=V", .environment("V")), ("id=a,env=V,src=f", .environment("V")),
    ])
    func `finds a secret's source`(text: String, source: Secret.Source) throws {
        #expect(try request(in: ["SET": ""]) { $0.secrets = [text] }.secrets.map(\.source) == [source])
    }

    @Test func `keeps the last secret of an id`() throws {
        let secrets = try request { $0.secrets = ["id=b,env=X", "id=a,env=Y", "id=b,env=Z"] }.secrets
        #expect(secrets == [Secret(id: "a", source: .environment("Y")), Secret(id: "b", source: .environment("Z"))])
    }

    @Test(arguments: ["hunter2", "id=a,value=hunter2", "src=hunter2", "id=a,type=hunter2", "id=a,src=\"hunter2"])
    func `refuses a bad secret without showing it`(text: String) {
        let message = failure { $0.secrets = [text] }
        #expect(message.hasPrefix("--secret") && !message.contains("hunter2"), "\(message)")
    }

    @Test func `reads agents and keys`() throws {
        #expect(
            try request { $0.ssh = ["default=", "a=k,/l", "b"] }.ssh == [
                SSHSource(id: "default", paths: []), SSHSource(id: "a", paths: ["/w/k", "/l"]),
                SSHSource(id: "b", paths: []),
            ])
        #expect(failure { $0.ssh = ["default", "=k"] }.contains("names default twice"))
        #expect(failure { $0.ssh = ["keys/id"] }.contains("must be default"))
        #expect(failure { $0.ssh = ["a=k,"] }.contains("must be default"))
    }

    @Test func `reads hosts and the network`() throws {
        let hosts = try request { $0.addHost = ["A:10.0.0.1,b=[::1]", "c:::1", "\"d=::1,::2\",e:host-gateway"] }.addHost
        #expect(hosts == ["A:10.0.0.1", "b=[::1]", "c:::1", "d=::1,::2", "e:host-gateway"])
        #expect(failure { $0.addHost = ["a:10.0.0.1,b:name"] }.hasPrefix("--add-host="))
        #expect(
            try ["default", "none", "host"].map { mode in try request { $0.network = mode }.network } == [
                nil, "none", "host",
            ])
        #expect(failure { $0.network = "bridge" }.hasPrefix("--network=bridge"))
    }

    @Test func `reads limits and entitlements`() throws {
        let ulimits = try request { $0.ulimits = ["nofile=1,core=0:-1", "nofile=9"] }.resources.ulimits
        #expect(ulimits.map(\.description) == ["core=0:-1", "nofile=9:9"])
        for text in ["nofile", "files=1", "nofile=2:1", "nofile=-1:5", "nofile=-2", "nofile=1:2:3"] {
            #expect(failure { $0.ulimits = [text] }.hasPrefix("--ulimit=\(text): "))
        }
        #expect(
            try ["0", "1.5GB"].map { size in try request { $0.sharedMemory = size }.resources.sharedMemoryBytes } == [
                nil, 3 << 29,
            ])
        for text in ["large", "-1"] { #expect(failure { $0.sharedMemory = text }.hasPrefix("--shm-size=")) }
        #expect(failure { $0.entitlements = ["network.host", "device"] }.hasPrefix("--allow=device is not supported"))
    }

    @Test func `reads platforms`() throws {
        func platforms(_ texts: [String]) throws -> [String] {
            try request(in: ["DOCKER_DEFAULT_PLATFORM": "linux/386"]) { $0.platforms = texts }.platforms.map(
                \.description)
        }
        #expect(
            try platforms(["linux/arm64/v8,LOCAL", "aarch64", "arm"]) == ["linux/arm64", "linux/s390x", "linux/arm/v7"])
        #expect(try platforms([]) == ["linux/386"])
        #expect(try request().platforms == [])
        #expect(try platforms(["windows/amd64", "darwin"]) == ["windows/amd64", "darwin/s390x"])
        for text in ["linx/amd64", "other", "linux/amd64,"] {
            #expect(failure { $0.platforms = [text] }.contains("is not a platform"), "\(text)")
        }
    }

    @Test func `limits the number of distinct platforms`() throws {
        let most = (1...256).map { "linux/a\($0)" }
        #expect(try request { $0.platforms = most + most }.platforms.count == 256)
        #expect(failure { $0.platforms = most + ["linux/amd64"] }.contains("at most 256 platforms"))
    }

    @Test func `names contexts in the familiar form`() throws {
        let digest = "@sha256:" + String(repeating: "a", count: 64)
        let texts = [
            "alpine=/srv", "docker.io/library/alpine:latest=docker-image://busybox:1", "docker.io/me/a:1=app",
            "h.test/b:latest=https://h.test/b.git", "c\(digest)=.", "d:latest\(digest)=https://h.test/d?v=1",
        ]
        let expected: [String: NamedContextAddress] = [
            "alpine": .image("busybox:1"), "me/a:1": .files(.directory("/w/app")),
            "h.test/b": .files(.git("https://h.test/b.git")), "c" + digest: .files(.directory("/w")),
            "d:latest" + digest: .files(.url("https://h.test/d?v=1")),
        ]
        #expect(try request { $0.buildContexts = texts }.namedContexts == expected)
    }

    @Test(arguments: [
        ("app", "needs a name"), ("a=oci-layout://d", "not a directory"), ("a=oci-layout://:1", "has no path"),
        ("a=oci-layout://app@sha256:12", "is not a digest"), ("a=target:b", "of bake"),
        ("a=-", "standard input"), ("A=.", "lower case"), ("a=docker-image://B", "lower case"),
        ("a=", "not a directory"),
    ])
    func `refuses a named context`(text: String, message: String) {
        #expect(failure { $0.buildContexts = [text] }.contains(message))
    }

    @Test(arguments: [
        ("a", "a", "latest", false), ("/a:b/c:1.2", "/a:b/c", "1.2", false), ("a:b/c", "a:b/c", "latest", false),
        ("job@2/a:v", "job@2/a", "v", true), ("a@shared:v", "a@shared", "v", false), ("a", "a", "latest", true),
    ])
    func `splits the address of a layout`(text: String, place: String, tag: String, hasDigest: Bool) throws {
        let digest = "sha256:" + String(repeating: "a", count: 64)
        let address = try LayoutAddress("oci-layout://" + text + (hasDigest ? "@" + digest : ""), role: "")
        #expect(address.place == place && address.tag == tag)
        #expect(address.digest.map { "\($0)" } == (hasDigest ? digest : nil))
    }

    @Test func `reads the stages that skip the cache`() throws {
        #expect(try request { $0.noCacheFilter = ["a,b", "c"] }.noCacheFilter == ["a", "b", "c"])
        #expect(
            failure {
                $0.noCache = true
                $0.noCacheFilter = ["a"]
            }.contains("remove one"))
    }
}

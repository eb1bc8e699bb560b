// `ssh` of a Dockerfile image.
import Projects
import Testing

@Suite struct `The ssh key of an image` {
    @Test(arguments: [
        ("", SSHSource.standard), ("ssh: default", SSHSource(id: "default", paths: [])),
        ("ssh: work", SSHSource(id: "work", paths: [])),
        ("ssh: default=/run/a=b", SSHSource(id: "default", paths: ["/run/a=b"])),
        ("ssh: ci=~/one,two", SSHSource(id: "ci", paths: ["~/one", "two"])),
    ])
    func `gives an id and paths`(line: String, expected: SSHSource) throws {
        #expect(try read(meta + "image: a\ndockerfile: D\n" + line).images.first?.dockerfile?.ssh == expected)
    }
}

// The values of `--cache-from` and `--cache-to`.
import Digests
import DockerFlags
import Images
import Testing

@Suite struct `The cache flags` {
    @Test func `name each cache once, with or without attributes`() throws {
        let repository = try RepositoryName("r.test/cache")
        let options = try RemoteCacheOptions(from: [
            "r.test/cache:a,r.test/cache", "type=registry,ref=r.test/cache:a,other=1",
        ])
        let places: [RemoteCacheAddress.Place] = options.imports.map(\.place)
        #expect(places == [.registry(repository, tag: "a"), .registry(repository, tag: "latest")])
        #expect(options.warnings == [])
    }

    @Test(arguments: [("", false, false), (",mode=max", true, false), (",mounts=true", false, true)])
    func `export all steps and mounts only when asked`(more: String, hasAllSteps: Bool, hasMounts: Bool) throws {
        let address = try #require(try RemoteCacheOptions(to: ["type=local,dest=d" + more]).exports.first)
        #expect(address.hasAllSteps == hasAllSteps)
        #expect(address.hasMounts == hasMounts)
    }

    @Test func `take a class only for imports, and a reset only for exports`() throws {
        let value = "type=local,src=in,dest=out,tag=t,class=ci,reset=true"
        let options = try RemoteCacheOptions(from: [value], to: [value])
        let source = try #require(options.imports.first)
        let target = try #require(options.exports.first)
        #expect(source.buildClass == "ci" && source.hasMounts)
        #expect(source.directory?.path == "in" && source.directory?.isReset == false)
        #expect(target.buildClass == nil && target.directory?.tag == "t")
        #expect(target.directory?.path == "out" && target.directory?.isReset == true)
    }

    @Test(arguments: [
        "type=registry", "type=registry,ref=https://me:hunter2@r.test/a", "type=local,src=d", "type=regsitry,ref=a",
        "type=local,dest=d,mode=most", "type=local,dest=d,mounts=hunter2", "type=local,dest=d,reset=hunter2",
        "type=registry,ref=r.test/a,registry.insecure=hunter2", "type=\"local",
    ])
    func `refuse a bad value with an error that shows no token`(value: String) throws {
        let error = try #require(throws: (any Error).self) { try RemoteCacheOptions(to: [value]) }
        #expect("\(error)".hasPrefix("--cache-to is invalid") && !"\(error)".contains("hunter2"))
    }

    @Test(arguments: ["type=gha,token=hunter2", "type=inline"])
    func `ignore another type with one warning that shows no token`(value: String) throws {
        let options = try RemoteCacheOptions(to: [value, value])
        #expect(options.exports.isEmpty && options.warnings.count == 1)
        let warning = try #require(options.warnings.first)
        #expect(warning.hasPrefix("--cache-to is ignored"))
        #expect(!warning.contains("hunter2"))
    }

    @Test func `are bounded`() throws {
        let options = try RemoteCacheOptions(from: (0..<100).map { "r.test/cache:\($0)" })
        #expect(options.imports.count == 64 && options.warnings.count == 1)
    }

    @Test(arguments: ["a", "other"]) func `of buildx export to one directory, on top of its import`(source: String)
        throws
    {
        let digest = BlobDigest(of: [1])
        let options = try RemoteCacheOptions(
            clientImports: [["type": "local", "src": source, "digest": digest.description]],
            exports: [
                ["type": "local", "dest": "a"], ["type": "local", "dest": "b"],
                ["type": "registry", "ref": "r.test/cache"],
            ])
        let paths: [String?] = options.exports.map { $0.directory?.path }
        let expected: BlobDigest? = source == "a" ? digest : nil
        #expect(paths == ["a", nil])
        #expect(options.exports.first?.directory?.digest == expected)
        #expect(options.warnings.count == 1)
    }
}

// Values of --synchronization.
import Testing

@testable import Kubernetes
@testable import Locks

@Suite struct `An address of locks` {
    private func read(_ text: String, files: Set<String> = []) throws -> SynchronizationAddress {
        try SynchronizationAddress(text) { files.contains($0) }
    }

    private func kubernetes(_ text: String, files: Set<String> = []) throws -> KubernetesAddress {
        guard case .kubernetes(let address) = try read(text, files: files) else { throw LockError("none") }
        return address
    }

    @Test func `is this host, the mesh, or a server`() throws {
        #expect(try read(":local") == .local)
        #expect(try read("mesh") == .mesh)
        #expect(try read("http://locks:55581") == .server("http://locks:55581"))
        #expect(try read("https://example.com/locks//") == .server("https://example.com/locks"))
        #expect(try read("http://[::1]:80/") == .server("http://[::1]:80"))
    }

    @Test(arguments: [
        "", "local", "locks:55581", "http://", "http:///", "http://a b", "http://u:p@host", "http://h?x", "HTTP://h",
        "kubernetes://", "kubernetes://UPPER", "kubernetes://a/b", "kubernetes://-a", "kubernetes://:context",
    ])
    func `is nothing else`(text: String) { #expect(throws: LockError.self) { try read(text) } }

    @Test func `in Kubernetes is as werf reads it`() throws {
        let plain = try kubernetes("kubernetes://werf-synchronization")
        #expect((plain.namespace, plain.context, plain.config) == ("werf-synchronization", nil, nil))
        let full = try kubernetes("kubernetes://ns:mycontext@/home/me/custom-config")
        #expect((full.namespace, full.context, full.config) == ("ns", "mycontext", .path("/home/me/custom-config")))
        let data = try kubernetes("kubernetes://ns@base64:YQ==")
        #expect((data.context, data.config) == (nil, .data("YQ==")))
        let relative = try kubernetes("kubernetes://ns:a@configs/b@c", files: ["configs/b@c", "c"])
        #expect((relative.context, relative.config) == ("a", .path("configs/b@c")), "the first sign goes first")
        #expect(try kubernetes("kubernetes://ns:arn:aws:eks:x/y").context == "arn:aws:eks:x/y")
    }

    @Test func `may name contexts with an at sign`() throws {
        #expect(try kubernetes("kubernetes://ns:admin@cluster").context == "admin@cluster")
        let full = try kubernetes("kubernetes://ns:admin@cluster@/etc/config")
        #expect((full.context, full.config) == ("admin@cluster", .path("/etc/config")))
        let data = try kubernetes("kubernetes://ns:admin@cluster@base64:YQ==")
        #expect((data.context, data.config) == ("admin@cluster", .data("YQ==")))
    }
}

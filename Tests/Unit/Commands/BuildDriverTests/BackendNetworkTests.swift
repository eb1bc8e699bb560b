// --backend-network: what it says goes before what images say.
import Projects
import Testing

@testable import BuildDriver

@Suite struct `The network of a build` {
    private func network(_ written: String?, _ variable: String = "", of own: String?) -> String? {
        var image = DockerfileImage(name: "a", dockerfile: "D", location: ConfigLocation(file: "werf.yaml", line: 1))
        image.network = own
        let given = BackendNetwork(written, ["WERF_BACKEND_NETWORK": variable])
        return (given?.given(to: .dockerfile(image)).dockerfile ?? image).network
    }

    @Test func `is the image's own where nobody says another`() {
        #expect(network(nil, of: "none") == "none" && network("", of: nil) == nil)
    }

    @Test func `applies to Stapel images`() {
        var image = StapelImage(name: "a", base: .scratch, location: ConfigLocation(file: "werf.yaml", line: 1))
        image.network = "none"
        #expect(BackendNetwork.host.given(to: .stapel(image)).stapel?.network == "host")
    }

    @Test func `goes before the image's own`() {
        #expect(network("host", of: "none") == "host" && network("none", of: nil) == "none")
        #expect(network("default", of: "none") == "default")
        #expect(network(nil, "host", of: "none") == "host" && network("none", "host", of: nil) == "none")
    }
}

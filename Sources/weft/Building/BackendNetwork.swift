// The network of a build's steps: --backend-network, as werf and `docker build --network` have it.
import ArgumentParser
import Projects

struct NetworkFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Network for RUN steps: default (isolated, behind NAT), host (local steps only; nodes follow their own "
                + "config) or none.",
            valueName: "mode"))
    var backendNetwork: String?
}

enum BackendNetwork: String, CaseIterable {
    case standard = "default"
    case host
    case none

    /// Nil when nobody says one.
    /// - Parameter written: on the command line. Other words than these were refused there (`UnsupportedFlags`).
    init?(_ written: String?, _ environment: [String: String]) {
        let words = [written ?? "", environment["WERF_BACKEND_NETWORK"] ?? ""]
        guard let word = words.first(where: { !$0.isEmpty }) else { return nil }
        self.init(rawValue: word)
    }

    /// It goes before the image's own `network` (Dockerfiles.md): names of steps, nodes and this host go by that.
    func given(to image: DockerfileImage) -> DockerfileImage {
        var image = image
        image.network = rawValue
        return image
    }
}

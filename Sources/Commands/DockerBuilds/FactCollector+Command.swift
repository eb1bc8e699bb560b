// Describes a `weft docker build` for its provenance, in the options that buildx would send for it.
import Digests
import DockerFlags
import DockerOutputs
import DockerfileStages
import FoundationEssentials
import Projects
import Sandbox
import Stages
import SystemPackage

extension FactCollector {
    /// No path of this host is among the facts.
    convenience init(ofCommand request: DockerBuildRequest, labels: [String: String]) {
        var options: [String: String] = [:]
        var directories: [String] = []
        let file = request.dockerfile.flatMap { $0 == "-" || RemoteText.isFile($0) ? nil : FilePath($0) }
        options["filename"] = file?.lastComponent?.string
        switch request.context {
        case .git(let address), .url(let address):
            options["context"] = address
            if let file, file.isRelative {
                options["filename"] = file.string
            } else if request.dockerfile != nil {
                directories = ["dockerfile"]
            }
        case .directory, .standardInput, .caller: directories = ["context", "dockerfile"]
        }
        for (name, address) in request.namedContexts {
            switch address {
            case .image(let reference): options["context:" + name] = "docker-image://" + reference
            case .files(.git(let address)), .files(.url(let address)): options["context:" + name] = address
            case .layout(let layout):
                options["context:" + name] =
                    LayoutAddress.scheme + "layout" + (layout.digest.map { "@\($0)" } ?? ":" + layout.tag)
            case .files, .link:
                options["context:" + name] = "local:" + name
                directories.append(name)
            }
        }
        options["target"] = request.target
        options["force-network-mode"] = request.network
        options["shm-size"] = request.resources.sharedMemoryBytes.map { String($0) }
        let ulimits = request.resources.ulimits.map(\.description)
        if !ulimits.isEmpty { options["ulimit"] = ulimits.joined(separator: ",") }
        if !request.addHost.isEmpty { options["add-hosts"] = request.addHost.joined(separator: ",") }
        if request.noCache || !request.noCacheFilter.isEmpty {
            options["no-cache"] = request.noCacheFilter.joined(separator: ",")
        }
        for argument in request.arguments { options["build-arg:" + argument.name] = argument.value }
        for (name, value) in labels { options["label:" + name] = value }
        self.init(
            ref: UUID().uuidString.lowercased(), options: options, platforms: DockerBuild.platforms(of: request),
            builder: HostPlatforms.host)
        for directory in directories { note(directory: directory) }
    }
}

// Finds the kubeconfig that an address or the environment names, in werf's order.
import FoundationEssentials

/// Values of werf's flags for Kubernetes; their variables stand for them.
package struct KubernetesConfigs: Sendable {
    package var base64: String?
    /// One path, or several with colons between.
    package var paths: String?
    package var context: String?
    /// Looked at when nothing is named.
    package var usual: String
    package var environment: [String: String]
    /// The whole file, bounded.
    package var read: @Sendable (String) throws -> [UInt8]
    package var isFile: @Sendable (String) -> Bool

    package init(
        base64: String?, paths: String?, context: String?, usual: String, environment: [String: String],
        read: @escaping @Sendable (String) throws -> [UInt8], isFile: @escaping @Sendable (String) -> Bool
    ) {
        self.base64 = base64
        self.paths = paths
        self.context = context
        self.usual = usual
        self.environment = environment
        self.read = read
        self.isFile = isFile
    }

    package func access(_ address: KubernetesAddress) throws -> KubernetesAccess {
        guard let (config, name) = try chosen(address.config) else {
            if let pod = try KubernetesAccess(podWith: environment, read: read) { return pod }
            throw KubernetesError(
                "no kubeconfig found: specify one in the address (kubernetes://NAMESPACE@/PATH), with --kube-config "
                    + "or KUBECONFIG, or put it at \(usual)")
        }
        do {
            return try KubernetesAccess(config, context: address.context ?? context, read: read)
        } catch let error as KubernetesError { throw KubernetesError("the kubeconfig \(name): \(error)") }
    }

    var pathList: [String] { paths.map { isFile($0) ? [$0] : $0.split(separator: ":").map(String.init) } ?? [] }

    func chosen(_ named: KubernetesAddress.Config?) throws -> (Kubeconfig, name: String)? {
        switch named {
        case .data(let text): return (try decoded(text), "of the address")
        case .path(let path): return (try file(path), path)
        case nil: break
        }
        if let base64 { return (try decoded(base64), "of --kube-config-base64") }
        if let paths {
            // As kubectl does it: those that are missing are left out.
            let there = pathList.filter(isFile)
            guard let first = there.first else { throw KubernetesError("the kubeconfig \(paths) is missing") }
            var config = try file(first)
            for path in there.dropFirst() { config.add(try file(path)) }
            return (config, paths)
        }
        return isFile(usual) ? (try file(usual), usual) : nil
    }

    private func file(_ path: String) throws -> Kubeconfig {
        let folder = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
        do {
            return try Kubeconfig(bytes: try read(path), folder: folder)
        } catch { throw KubernetesError("the kubeconfig \(path): \(error)") }
    }

    private func decoded(_ text: String) throws -> Kubeconfig {
        guard let data = Data(base64Encoded: text, options: .ignoreUnknownCharacters), data.count <= Kubeconfig.bytesMax
        else { throw KubernetesError("the base64 kubeconfig is not valid base64") }
        do {
            return try Kubeconfig(bytes: Array(data), folder: ".")
        } catch { throw KubernetesError("the base64 kubeconfig: \(error)") }
    }
}

// The kubeconfigs that the flags name, read from this host.
import CommandSupport
import FoundationEssentials
import Kubernetes
import SystemPackage

extension KubernetesConfigs {
    init(_ flags: RepoOptions, _ environment: [String: String]) {
        self.init(
            base64: flags.kubeConfigBase64, paths: flags.kubeConfig, context: flags.kubeContext,
            usual: (environment["HOME"] ?? "/root") + "/.kube/config", environment: environment, read: Self.read,
            isFile: Self.isFile)
    }

    private static let fileBytesMax = 1 << 20

    @Sendable private static func isFile(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }

    @Sendable private static func read(_ path: String) throws -> [UInt8] {
        guard let file = try? FileDescriptor.open(FilePath(path), .readOnly, options: .closeOnExec) else {
            throw KubernetesError("cannot read \(path)")
        }
        defer { try? file.close() }
        let bytes = try file.read(upTo: fileBytesMax + 1)
        guard bytes.count <= fileBytesMax else { throw KubernetesError("\(path) is larger than \(fileBytesMax) bytes") }
        return bytes
    }
}

// The kubeconfigs that the flags name, read from this host.
import FoundationEssentials
import Kubernetes
import Linux
import SystemPackage

extension KubernetesConfigs {
    package init(_ flags: RepoOptions, _ environment: [String: String]) {
        self.init(
            base64: flags.kubeConfigBase64, paths: flags.kubeConfig, context: flags.kubeContext,
            usual: (environment["HOME"] ?? "/root") + "/.kube/config", environment: environment, read: Self.read,
            isFile: Self.isFile)
    }

    private static let fileBytesMax = 16 << 20

    @Sendable private static func isFile(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }

    @Sendable private static func read(_ path: String) throws -> [UInt8] {
        do {
            return try Kernel.readAll(Handle.open(path: path), limit: fileBytesMax)
        } catch let error as SystemError {
            let reason = Errno(rawValue: error.code)
            throw KubernetesError(
                reason == .fileTooLarge
                    ? "\(path) is larger than \(fileBytesMax) bytes" : "cannot read \(path): \(reason)")
        }
    }
}

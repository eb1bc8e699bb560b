// Applies an image's config and `--docker-options` to the container of `weft run`, with the host's files that they name.
import CommandSupport
package import Images
package import Linux
import Projects
package import Sandbox
import Stages
import SystemPackage

package struct ContainerSetup: Sendable {
    private static let environmentFileBytesMax = 16 << 20

    private let options: DockerOptions
    private var variables: ContainerVariables

    package var hasLimits: Bool { options.memory != nil || options.processes != nil || options.processors != nil }

    /// Reads the env files, so that a mistake in one shows before the build.
    package init(_ options: DockerOptions, environment: [String: String]) throws {
        self.options = options
        variables = ContainerVariables(inherited: environment)
        guard !hasLimits || !Rootless.isActive else {
            throw UsageError("--docker-options: --memory, --cpus and --pids-limit need root: remove them, or use sudo")
        }
        for path in options.environmentFiles {
            let bytes: [UInt8]
            do { bytes = try Kernel.readAll(Handle.open(path: path), limit: Self.environmentFileBytesMax) } catch {
                throw UsageError("--docker-options: --env-file \(path): \(error)")
            }
            try variables.add(file: bytes, at: path)
        }
        for variable in options.variables { variables.add(variable) }
    }

    /// - Returns: the sources of the bind mounts, which must stay open until the run has ended.
    package func apply(to request: inout RunRequest, image: ContainerConfig) throws -> [Handle] {
        var environment = image.environment
        if !options.hostname.isEmpty {
            request.hostname = options.hostname
            if environment["HOSTNAME"] == nil { environment["HOSTNAME"] = options.hostname }
        }
        environment.remove(variables.names)
        request.environment = environment.entries
        // CI jobs pass their tokens this way.
        request.secretEnvironment = variables.entries
        request.workingDirectory = [options.workingDirectory, image.workingDirectory].first { !$0.isEmpty } ?? "/"
        request.user = options.user.isEmpty ? image.user : options.user
        request.network = options.hasNetwork ? .host : .none
        request.extraHosts = try options.hosts.flatMap { host in
            try host.addresses.map {
                ExtraHost(address: $0 == RunWork.hostGateway ? try HostGateway.address() : $0, name: host.name)
            }
        }
        request.readOnlyRoot = options.isReadOnly
        request.limits = StepLimits(
            memory: options.memory, processes: options.processes, processors: options.processors)
        var sources: [Handle] = []
        for mount in options.mounts {
            switch mount.source {
            case .tmpfs(let size):
                request.mounts.append(.tmpfs(at: mount.target, sizeLimit: size, readOnly: mount.isReadOnly))
            case .host(let path, let creates):
                let source = try Self.open(path, creates: creates)
                sources.append(source)
                request.mounts.append(.bind(source.descriptor, at: mount.target, readOnly: mount.isReadOnly))
            }
        }
        return sources
    }

    private static func open(_ path: String, creates: Bool) throws -> Handle {
        do {
            let name = try FileName(path)
            if creates, try Kernel.status(name, at: Kernel.workingDirectory) == nil {
                _ = try Kernel.ensureDirectoryAndParents(FilePath(path), mode: 0o755)
            }
            return try Kernel.open(name, flags: Kernel.pathOnly)
        } catch {
            throw UsageError("--docker-options: cannot mount \(path): \(error)")
        }
    }
}

// The programs and libraries that weft uses beside the OCI runtime.
import Etcd
import Executor
import FoundationEssentials
import Git
import HTTPClient
import Linux
import SystemPackage

enum ProgramChecks {
    private static let versionBytesMax = 64 << 10
    private static let versionTimeout = Duration.seconds(10)

    static func git(searchPath: String) -> CheckResult {
        let fix = "install git \(GitVersion.oldestSupported) or newer (apt-get install git)"
        guard Command.find("git", in: searchPath) != nil else { return .failed("git", "git is not on PATH", fix: fix) }
        do {
            let version = try GitVersion.installed()
            guard version.isSupported else { return .failed("git", "git \(version) is too old", fix: fix) }
            let hasLFS = Command.find("git-lfs", in: searchPath) != nil
            return .ok(
                "git", "\(version), " + (hasLFS ? "with git-lfs" : "without git-lfs (only LFS projects need it)"))
        } catch {
            return .failed("git", "\(error)", fix: fix)
        }
    }

    static func ansible() -> CheckResult {
        let missing: [String]
        do { missing = try AnsibleInstallation.find().missingPackages } catch {
            return .ok("ansible", "without ansible-core (only Stapel images with `ansible` need it)")
        }
        guard !missing.isEmpty else { return .ok("ansible", "ansible-core, with ansible and python3-apt") }
        let names = missing.joined(separator: " and ")
        return .ok("ansible", "ansible-core, without \(names) (needed only by some modules)")
    }

    static func https(environment: [String: String]) -> CheckResult {
        if let failure = Libcurl.failure {
            return .failed("https", "\(failure)", fix: "install libcurl 7.80 or newer (apt-get install libcurl4)")
        }
        let named = ["SSL_CERT_FILE", "SSL_CERT_DIR"].compactMap { environment[$0] }.filter { !$0.isEmpty }
        let files = named.flatMap { $0.split(separator: ":").map(String.init) } + CertificatePlaces.systemBundles
        guard let found = files.first(where: { FileManager.default.isReadableFile(atPath: $0) }) else {
            return .warning(
                "https", "there are no CA certificates, so public registries are not trusted",
                fix: "install them (apt-get install ca-certificates), or set SSL_CERT_FILE")
        }
        return .ok("https", "libcurl loads; CA certificates in \(found)")
    }

    static func etcd(isRequired: Bool) async -> CheckResult {
        let path: FilePath
        do { path = try EtcdProgram.find() } catch { return .problem("etcd", error, isFatal: isRequired) }
        let fix = "install etcd 3.4, or 3.5.3 or newer (apt-get install etcd-server)"
        let answer = try? await Command([path.string, "--version"], environment: [], .ownGroup)
            .output(bytesMax: versionBytesMax, timeout: versionTimeout)
        // The first line is `etcd Version: 3.4.23`.
        let words = String(decoding: answer?.bytes ?? [], as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard answer?.status.code == 0, words.count >= 3, words.starts(with: ["etcd", "Version:"]) else {
            return .problem("etcd", "\(path) --version does not print a version", fix: fix, isFatal: isRequired)
        }
        guard EtcdRelease.isRight(String(words[2])) else {
            return .problem("etcd", "etcd \(words[2]) at \(path) is not supported", fix: fix, isFatal: isRequired)
        }
        return .ok("etcd", "\(words[2]) at \(path)")
    }
}

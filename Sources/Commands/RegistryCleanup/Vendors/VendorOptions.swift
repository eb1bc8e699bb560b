// The values of the flags that say how one repo's registry deletes.
import HTTPClient
import Images

/// Holds secrets: dumping it shows nothing.
package struct VendorOptions: Sendable, CustomReflectable {
    /// `--repo` or `--final-repo`: what the names of the flags begin with.
    package let flag: String
    package var containerRegistry: String?
    package var apiURL: String?
    package var dockerHubUsername: String?
    package var dockerHubPassword: String?
    package var dockerHubToken: String?
    package var githubToken: String?
    /// That of `--repo` holds for all repos.
    package var rateLimitTimeout = Duration.seconds(15 * 60)

    package init(flag: String) { self.flag = flag }

    package var customMirror: Mirror { Mirror(self, children: []) }

    var isEmpty: Bool {
        [containerRegistry, apiURL, dockerHubUsername, dockerHubPassword, dockerHubToken, githubToken]
            .allSatisfy { $0 == nil }
    }

    /// For a cache or meta repo elsewhere: only credentials for the vendors' public APIs.
    var forOtherHosts: VendorOptions {
        var options = apiURL == nil ? self : VendorOptions(flag: flag)
        options.containerRegistry = nil
        return options
    }

    func vendor(of repository: RepositoryName) throws -> RegistryVendor {
        guard let name = containerRegistry, name != "auto" else { return RegistryVendor(detectedFrom: repository) }
        guard let vendor = RegistryVendor(rawValue: name) else {
            throw CleanupError(
                "\(flag)-container-registry: \(PrintableText.quoted(name)) is not supported; use auto, "
                    + RegistryVendor.allCases.map(\.rawValue).joined(separator: ", "))
        }
        return vendor
    }

    /// The vendor's public API serves only its own hosts: for another host it would delete in a namesake of the repo.
    func api(of vendor: RegistryVendor, for repository: RepositoryName, standard: String?) throws -> APIAddress {
        guard let text = apiURL ?? (RegistryVendor(detectedFrom: repository) == vendor ? standard : nil) else {
            throw CleanupError(
                "\(flag)-container-registry=\(vendor.rawValue): \(repository.registry) is not a host of that service, so "
                    + "the address of its API is unknown; specify it with \(flag)-api-url")
        }
        guard let address = APIAddress(text) else {
            throw CleanupError("\(flag)-api-url must be https://HOST[:PORT][/PATH]; http is allowed only on loopback")
        }
        return address
    }
}

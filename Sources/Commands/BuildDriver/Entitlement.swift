// What `--allow` grants to the build of a werf.yaml. The names are those of `docker buildx bake --allow`.

package enum Entitlement: String, CaseIterable, Sendable {
    /// A Dockerfile or a base image may ask for the host's network.
    case hostNetwork = "network.host"
    /// Steps on nodes get the default SSH agent or keys.
    case ssh
}

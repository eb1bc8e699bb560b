// The flags that say what steps can reach.
import ArgumentParser
import BuildDriver

struct NetworkFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Network for RUN steps: default (isolated, behind NAT), host (local steps only; nodes follow their own "
                + "config) or none.",
            valueName: "mode"))
    var backendNetwork: String?

    @Option(
        help: ArgumentHelp(
            "network.host lets a Dockerfile ask for the host's network; ssh gives steps on nodes the default SSH agent "
                + "or keys. May be repeated.",
            valueName: "entitlement"))
    var allow: [Entitlement] = []
}

extension Entitlement: ExpressibleByArgument {}

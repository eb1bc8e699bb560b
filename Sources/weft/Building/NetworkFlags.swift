// The flag that chooses the network of RUN steps.
import ArgumentParser

struct NetworkFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Network for RUN steps: default (isolated, behind NAT), host (local steps only; nodes follow their own "
                + "config) or none.",
            valueName: "mode"))
    var backendNetwork: String?
}

// The flags of `weft docker build` that say where the result goes, and what is added to it.
import ArgumentParser
import DockerOutputs

struct DockerResultFlags: ParsableArguments {
    @Option(name: .shortAndLong, help: ArgumentHelp("Name of the image; may be repeated.", valueName: "repo:tag"))
    var tag: [String] = []

    @Flag(help: "Push the image, like --output type=registry.")
    var push = false

    @Flag(help: "Load the image into Docker, like --output type=docker.")
    var load = false

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "A directory, - for a tar on standard output, or type=TYPE[,dest=PATH] with registry, image, oci, docker, "
                + "tar, local or cacheonly; may be repeated.", valueName: "place"))
    var output: [String] = []

    @Option(help: ArgumentHelp("Label to add; may be repeated.", valueName: "name=value"))
    var label: [String] = []

    @Option(help: ArgumentHelp("Annotation to add; may be repeated.", valueName: "[level:]name=value"))
    var annotation: [String] = []

    @Option(
        help: ArgumentHelp("Attach SLSA provenance: true, or attributes such as mode=max.", valueName: "fields"))
    var provenance: String?

    @Option(help: ArgumentHelp("Attach an SBOM: true, or generator=IMAGE.", valueName: "fields"))
    var sbom: String?

    @Option(help: ArgumentHelp("Either of them, as type=provenance|sbom[,KEY=VALUE].", valueName: "fields"))
    var attest: [String] = []

    @Option(help: ArgumentHelp("Write the image ID to a file.", valueName: "file"), completion: .file())
    var iidfile: String?

    @Option(
        help: ArgumentHelp("Write the image's digest and names to a file, as JSON.", valueName: "file"),
        completion: .file())
    var metadataFile: String?

    var values: OutputFlags {
        var flags = OutputFlags()
        flags.tags = tag
        flags.outputs = output
        flags.labels = label
        flags.annotations = annotation
        flags.push = push
        flags.load = load
        flags.imageIDFile = iidfile
        flags.metadataFile = metadataFile
        flags.provenance = provenance
        flags.sbom = sbom
        flags.attestations = attest
        return flags
    }
}

// What the output flags ask for together, checked without looking at the host.
import CommandSupport
import GoCompat
import Images
import Publishing

struct OutputRequest: Sendable {
    /// In the given order, then those of `--push` and `--load`; each once.
    private(set) var outputs: [BuildOutput] = []
    private(set) var labels: [String: String] = [:]
    private(set) var warnings: [String] = []
    let tags: [ImageReference]
    let imageIDFile: StreamDestination?
    let metadataFile: StreamDestination?

    /// - Parameter platforms: empty for the host's own.
    init(_ flags: OutputFlags, platforms: [Platform]) throws(UsageError) {
        tags = try ImageOptions.names(flags.tags, of: "--tag")
        imageIDFile = flags.imageIDFile.flatMap { $0.isEmpty ? nil : StreamDestination(path: $0) }
        metadataFile = flags.metadataFile.flatMap { $0.isEmpty ? nil : StreamDestination(path: $0) }
        for text in flags.labels {
            let (key, value) = goCut(text, at: "=")
            guard !key.isEmpty else { throw UsageError("--label \(text): the label has no key: write KEY=VALUE") }
            labels[key] = value ?? ""
        }
        var annotations: [ImageAnnotation] = []
        for text in flags.annotations where !text.isEmpty {
            annotations += try AnnotationSyntax.annotations(ofFlag: text)
        }
        for output in try Self.outputs(of: flags, warnings: &warnings) {
            let output = completed(output, annotations)
            try Self.check(output, platforms: platforms)
            if !outputs.contains(output) { outputs.append(output) }
        }
        try checkTogether()
    }

    var streams: [StreamDestination] { outputs.compactMap(\.stream) + [imageIDFile, metadataFile].compactMap(\.self) }

    /// As in buildx, `--push` and `--load` add an output only where none of their type is there.
    private static func outputs(of flags: OutputFlags, warnings: inout [String]) throws(UsageError) -> [BuildOutput] {
        var outputs: [BuildOutput] = []
        for text in flags.outputs where !text.isEmpty {
            var output = try BuildOutput(text, warnings: &warnings)
            if flags.push, case .image(.nowhere, let options) = output { output = .image(.registry, options) }
            outputs.append(output)
        }
        for (isAsked, target) in [(flags.push, BuildOutput.ImageTarget.registry), (flags.load, .daemon)]
        where isAsked && !outputs.contains(where: { $0.image?.target == target }) {
            outputs.append(.image(target, ImageOptions()))
        }
        return outputs
    }

    /// As in buildx, `--tag` and `--annotation` win over attributes.
    private mutating func completed(_ output: BuildOutput, _ annotations: [ImageAnnotation]) -> BuildOutput {
        guard case .image(let target, var options) = output else { return output }
        if !tags.isEmpty {
            for name in options.names where !tags.contains(name) {
                warnings.append("--output name=\(name.text) is ignored, since --tag names the image")
            }
            options.names = tags
        }
        options.annotations += annotations
        return .image(target, options)
    }

    private static func check(_ output: BuildOutput, platforms: [Platform]) throws(UsageError) {
        guard let (target, options) = output.image else { return }
        switch target {
        case .registry where options.names.isEmpty:
            throw UsageError("the image can't be pushed without a name: add --tag REGISTRY/NAME:TAG")
        case .daemon, .dockerArchive:
            guard platforms.count > 1 else { break }
            throw UsageError(
                "--load and type=docker take one platform, and \(platforms.count) are built: choose one with "
                    + "--platform, or use --push or --output type=oci,dest=FILE")
        default: break
        }
        try options.checkAnnotations(platforms: platforms, hasIndex: platforms.count > 1)
    }

    private mutating func checkTogether() throws(UsageError) {
        var taken: Set<StreamDestination> = []
        for stream in streams where !taken.insert(stream).inserted {
            throw UsageError("two outputs would be written to \(stream): give each a destination of its own")
        }
        if imageIDFile != nil, outputs.allSatisfy({ $0.image == nil }) {
            guard outputs.allSatisfy({ $0 == .cacheOnly }) else {
                throw UsageError("--iidfile needs an image, and type=local and type=tar write only files: remove it")
            }
            warnings.append("--iidfile will be empty: an image has an ID only when it is an output")
        }
        if outputs.allSatisfy({ $0.image?.target == .nowhere }) {
            warnings.append(
                "no output was specified, so the result stays in the build cache only: add --push, --load or --output")
        }
    }
}

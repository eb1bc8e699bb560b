// The checked `imageSpec` and `compression` of a build's images.
package import Projects

package struct ImageSpecs: Sendable {
    /// By the image's place in the build.
    private(set) var lastStages: [Int: LastStage] = [:]
    package private(set) var warnings: [String] = []

    /// - Parameter images: in the order of `BuildRequest.targets`.
    package init(of images: [ProjectImage], project: String) throws(ConfigError) {
        var seen: Set<String> = []
        for (number, image) in images.enumerated() {
            lastStages[number] = LastStage(plan: nil, of: image)
            guard let spec = image.imageSpec else { continue }
            guard !image.isStaged || image.dockerfile?.werfVersion.appliesSpecToStagedImages == true else {
                warnings.append(
                    "\(spec.location): imageSpec is ignored for the staged image \(image.displayName), as in werf 2: "
                        + "set `staged: false`, or make the changes in its Dockerfile")
                continue
            }
            let plan = try SpecPlan(spec, image: image.name, project: project)
            lastStages[number] = LastStage(plan: plan, of: image)
            // The project's spec is in every final image's.
            warnings += plan.warnings.filter { seen.insert($0).inserted }
        }
    }

    /// Throws for an image with annotations. Only a registry keeps them, as in werf.
    package func refuseAnnotations() throws(ConfigError) {
        for (_, stage) in lastStages.sorted(by: { $0.key < $1.key }) {
            guard let spec = stage.plan?.spec, !spec.annotations.isEmpty else { continue }
            throw spec.location.error(
                "imageSpec.manifest.annotations requires a registry.", hint: "Use --repo, or remove the annotations.")
        }
    }
}

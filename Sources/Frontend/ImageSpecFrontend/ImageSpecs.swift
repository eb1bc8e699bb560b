// The checked `imageSpec`s of a build's images.
package import Projects

package struct ImageSpecs: Sendable {
    /// By the image's place in the build.
    private(set) var plans: [Int: SpecPlan] = [:]
    package private(set) var warnings: [String] = []

    /// - Parameter images: in the order of `BuildRequest.targets`.
    package init(of images: [ProjectImage], project: String) throws(ConfigError) {
        var seen: Set<String> = []
        for (number, image) in images.enumerated() {
            guard let spec = image.imageSpec else { continue }
            guard !image.isStaged || image.dockerfile?.werfVersion.appliesSpecToStagedImages == true else {
                warnings.append(
                    "\(spec.location): imageSpec is ignored for the staged image \(image.displayName), as in werf 2: "
                        + "set `staged: false`, or make the changes in its Dockerfile")
                continue
            }
            let plan = try SpecPlan(spec, image: image.name, project: project)
            plans[number] = plan
            // The project's spec is in every final image's.
            warnings += plan.warnings.filter { seen.insert($0).inserted }
        }
    }
}

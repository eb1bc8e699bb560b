// Adds the inputs of a Stapel image to werf 3's anchor (Digests.md#anchors).
import Digests
package import Projects

extension AnchorInputs {
    /// The stages have werf 2's inputs, with the names of the project's images in place of their tags.
    ///
    /// - Parameters:
    ///   - latestID: of an external base under `fromLatest`.
    ///   - checksums: for each git mapping, `MappedFiles.anchorChecksum`.
    ///   - value: returns what a dependency gives to a variable.
    package mutating func add(
        _ image: StapelImage, latestID: String, checksums: [String], value: (String, Dependency.ImportType) -> String
    ) {
        if case .image(let name) = image.base { add(base: name) }
        for dependency in image.dependencies {
            for item in dependency.imports {
                add(
                    value: value(dependency.image, item.type), of: dependency.image, item.type, variable: item.targetEnv
                )
            }
        }
        for kind in image.stageKinds {
            let hash: String
            if let stage = kind.userStage {
                hash = JoinedHash.sha256(image.builderWords(of: stage))
            } else if let position = kind.position {
                hash = StageDraft.namedDependencies(kind, of: image, at: position).inputsHash.hex
            } else if kind == .from {
                hash = StageDraft.from(image, latestID: latestID).inputsHash.hex
            } else if kind == .gitArchive {
                let mappings = zip(image.git, checksums).map {
                    JoinedHash.sha256([JoinedHash.sha256($0.parameters + [Self.lfsMark]), $1])
                }
                hash = JoinedHash.sha256(mappings.sorted())
            } else {
                continue
            }
            add(stage: kind.rawValue, hash: hash)
        }
    }
}

extension StageDraft {
    fileprivate static func namedDependencies(
        _ kind: StageKind, of image: StapelImage, at position: ImportPosition
    ) -> StageDraft {
        func named(_ name: String) -> SourceImage { SourceImage(reference: name, stageID: name, contentDigest: name) }
        let imports = image.imports.filter { $0.position == position }.map { item in
            switch item.source {
            case .image(let name): ResolvedImport(item, source: named(name), checksum: nil)
            case .external(let name): ResolvedImport(item, source: SourceImage(external: name), checksum: nil)
            }
        }
        return dependencies(
            kind, of: image, imports: imports,
            dependencies: image.dependencies.filter { $0.position == position }.map { ($0, named($0.image)) })
    }
}

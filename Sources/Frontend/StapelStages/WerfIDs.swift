// werf's hashes of git mappings and imports, which name labels and service tags (Digests.md#stapel-images).
import Digests
package import Projects
package import Stages

extension GitMapping {
    /// werf 2's paramshash.
    package var parametersHash: String { JoinedHash.sha256(parameters) }

    /// Globs are joined without a separator, as in werf.
    var parameters: [String] {
        let revision: [String] =
            switch remote?.revision {
            case .branch(let name): [name, "", ""]
            case .tag(let name): ["", name, ""]
            case .commit(let id): ["", "", id]
            case .defaultBranch, nil: ["", "", ""]
            }
        let name = remote?.name ?? "own"
        let add = String(decoding: files.add.utf8.dropFirst(), as: UTF8.self)
        let parts = ["\(name)_\(name)", files.to, add, files.includePaths.joined(), files.excludePaths.joined()]
        return parts + [files.owner, files.group] + revision
    }
}

extension FileMapping {
    /// The globs as werf hashes them for imports.
    var joinedGlobs: (includes: String, excludes: String) {
        (includePaths.joined(separator: "///"), excludePaths.joined(separator: "///"))
    }

    var globWords: [String] { ["IncludePaths", joinedGlobs.includes, "ExcludePaths", joinedGlobs.excludes] }
}

extension StapelImport {
    package var sourceName: String {
        switch source {
        case .image(let name), .external(let name): name
        }
    }

    package var selection: ImportSelection {
        ImportSelection(add: files.add, includes: files.includePaths, excludes: files.excludePaths)
    }

    /// werf's importID.
    package var id: String {
        let (after, before): (String, String) =
            switch position {
            case .beforeInstall: ("", "install")
            case .afterInstall: ("install", "")
            case .beforeSetup: ("", "setup")
            case .afterSetup: ("setup", "")
            }
        let names = ["ImageName", namesArtifact ? "" : sourceName, "ArtifactName", namesArtifact ? sourceName : ""]
        let place = ["Stage", stage?.rawValue ?? "", "After", after, "Before", before]
        let mapping = ["Add", files.add, "To", files.to, "Group", files.group, "Owner", files.owner]
        return JoinedHash.sha256(names + place + mapping + files.globWords)
    }

    /// werf's importSourceID.
    ///
    /// - Parameter platform: nil for linux/amd64. werf gives all platforms of an external image one id, and so the checksum
    ///   of whichever came first; a stage's content digest has its platform already.
    package func sourceID(contentDigest: String, platform: String? = nil) -> String {
        var words = ["SourceImageContentDigest", contentDigest, "Add", files.add] + files.globWords
        if case .external = source, let platform { words += ["Platform", platform] }
        return JoinedHash.sha256(words)
    }
}

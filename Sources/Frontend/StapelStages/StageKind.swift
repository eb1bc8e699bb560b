// The stages that a Stapel image can have, in werf's order (Stapel.md#stages).
package import Projects

package enum StageKind: String, Sendable, CaseIterable {
    case from, beforeInstall, dependenciesBeforeInstall, gitArchive, install, dependenciesAfterInstall, beforeSetup
    case dependenciesBeforeSetup, setup, dependenciesAfterSetup, gitCache, gitLatestPatch, dockerInstructions

    package var userStage: UserStage? { UserStage(rawValue: rawValue) }

    package var position: ImportPosition? {
        switch self {
        case .dependenciesBeforeInstall: .beforeInstall
        case .dependenciesAfterInstall: .afterInstall
        case .dependenciesBeforeSetup: .beforeSetup
        case .dependenciesAfterSetup: .afterSetup
        default: nil
        }
    }

    /// It brings the files of git mappings to the current commit, and records that commit.
    package var bringsGitFiles: Bool {
        switch self {
        case .gitArchive, .install, .beforeSetup, .setup, .gitCache, .gitLatestPatch: true
        default: false
        }
    }

    /// Its name in the stage digest: werf hashes the older names of the `dependencies` stages.
    var digestKeyword: String { position == nil ? rawValue : "imports" + rawValue.dropFirst("dependencies".count) }
}

extension StapelImage {
    /// The stages that its directives ask for. `gitCache` and `gitLatestPatch` may still turn out to be empty.
    package var stageKinds: [StageKind] {
        StageKind.allCases.filter { kind in
            if let stage = kind.userStage { return !(commands(of: stage) + cacheVersions(of: stage)).isEmpty }
            if let position = kind.position {
                return imports.contains { $0.position == position } || dependencies.contains { $0.position == position }
            }
            return switch kind {
            case .gitArchive: !git.isEmpty
            case .gitCache, .gitLatestPatch: !git.isEmpty && !disablesGitAfterPatch
            case .dockerInstructions: docker != nil && !disablesGitAfterPatch
            default: true
            }
        }
    }

    package var baseName: String {
        switch base {
        case .scratch: "scratch"
        case .image(let name), .external(let name): name
        }
    }

    package func commands(of stage: UserStage) -> [String] { scripts[stage]?.commands ?? [] }

    /// Those that are set: the stage's own, then the builder's.
    func cacheVersions(of stage: UserStage) -> [String] {
        [scripts[stage]?.cacheVersion ?? "", builderCacheVersion].filter { !$0.isEmpty }
    }
}

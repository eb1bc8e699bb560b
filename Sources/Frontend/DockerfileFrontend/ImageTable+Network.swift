// Steps that ask for the host's network: lowering has one word for that and for no wish at all, which is in their names.
import Dockerfiles
import Projects
package import Stages

extension ImageTable {
    /// What RUN says goes before the image's `network`.
    package func wantsHostNetwork(_ step: StageTitle, of stage: StageIndex) -> Bool {
        let said = (try? dockerfile(stage.image))?.run(at: step.place)?.network ?? .standard
        return said == .standard ? image(stage.image).network == "host" : said == .host
    }
}

extension Dockerfile {
    /// The RUN at `place`, also behind ONBUILD.
    func run(at place: String) -> RunInstruction? {
        for located in stages.flatMap(\.instructions) {
            switch located.instruction {
            case .run(let run) where located.location.description == place: return run
            case .onbuild(let onbuild) where onbuild.location.description == place:
                guard case .run(let run)? = (try? onbuild.trigger())?.instruction else { return nil }
                return run
            default: continue
            }
        }
        return nil
    }
}

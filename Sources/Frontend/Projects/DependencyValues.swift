// What a dependency gives to a build argument or a variable (WerfYaml.md#dependencies).
import Digests
package import Reports

extension Dependency.ImportType {
    package func value(of stage: StageFacts, repo: String) -> String {
        switch self {
        case .imageName: stage.name
        case .imageTag: stage.tag
        case .imageRepo: repo
        case .imageID: stage.imageID.description
        case .imageDigest: stage.manifestDigest?.description ?? ""
        }
    }
}

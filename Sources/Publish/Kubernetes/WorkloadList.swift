// The kinds of objects that name images, and one page of a list of them.
import FoundationEssentials
import Images

struct WorkloadKind: Sendable {
    let name: String
    /// The preferred one first.
    let apis: [String]

    var resource: String { name.lowercased() + "s" }

    /// werf's eight. Owners come before what they create, so that an object created during the scan is seen in one of them.
    static let all = [
        WorkloadKind(name: "CronJob", apis: ["apis/batch/v1", "apis/batch/v1beta1"]),
        WorkloadKind(name: "Job", apis: ["apis/batch/v1"]),
        WorkloadKind(name: "Deployment", apis: ["apis/apps/v1"]),
        WorkloadKind(name: "ReplicaSet", apis: ["apis/apps/v1"]),
        WorkloadKind(name: "StatefulSet", apis: ["apis/apps/v1"]),
        WorkloadKind(name: "DaemonSet", apis: ["apis/apps/v1"]),
        WorkloadKind(name: "ReplicationController", apis: ["api/v1"]),
        WorkloadKind(name: "Pod", apis: ["api/v1"]),
    ]
}

struct WorkloadList: Decodable {
    struct Metadata: Decodable {
        let `continue`: String?
        let remainingItemCount: Int?
    }

    let kind: String
    let metadata: Metadata
    let items: [Workload]

    /// Nil unless `body` is a whole page of a list of `kind`.
    static func page(_ body: [UInt8], of kind: WorkloadKind) -> WorkloadList? {
        guard let list = try? JSONDecoder().decode(WorkloadList.self, from: Data(body)),
            list.kind == kind.name + "List",
            list.next != nil || list.metadata.remainingItemCount ?? 0 == 0
        else { return nil }
        return list
    }

    /// The token of the next page.
    var next: String? { metadata.continue.flatMap { $0.isEmpty ? nil : $0 } }
}

struct Workload: Decodable {
    struct Metadata: Decodable { let name, namespace: String }
    struct Container: Decodable { let image: String? }
    struct ContainerStatus: Decodable { let imageID: String? }
    struct Condition: Decodable { let type, status: String? }

    struct Volume: Decodable {
        struct Image: Decodable { let reference: String? }
        let image: Image?
    }

    /// That of a pod, or of an object with a template of pods or of jobs.
    struct Spec: Decodable {
        let containers, initContainers, ephemeralContainers: [Container]?
        let volumes: [Volume]?
        let template, jobTemplate: Template?

        var images: [String] {
            let all = [containers, initContainers, ephemeralContainers].flatMap { $0 ?? [] }
            let nested = [template, jobTemplate].flatMap { $0?.spec?.images ?? [] }
            return all.compactMap(\.image) + (volumes ?? []).compactMap { $0.image?.reference } + nested
        }
    }

    final class Template: Decodable { let spec: Spec? }

    struct Status: Decodable {
        let conditions: [Condition]?
        let containerStatuses, initContainerStatuses, ephemeralContainerStatuses: [ContainerStatus]?
    }

    let metadata: Metadata
    let spec: Spec
    let status: Status?

    /// What it names, and the digests that its containers run: a tag may have moved since they started.
    func images(as kind: WorkloadKind) -> [ImageReference] {
        if kind.name == "Job", isFinished { return [] }
        let statuses = [status?.containerStatuses, status?.initContainerStatuses, status?.ephemeralContainerStatuses]
        let running = statuses.flatMap { $0 ?? [] }.compactMap(\.imageID).filter { $0.contains("@") }
        return (spec.images + running.map { String($0.trimmingPrefix("docker-pullable://")) }).compactMap(
            Self.reference)
    }

    private var isFinished: Bool {
        (status?.conditions ?? []).contains { ($0.type == "Complete" || $0.type == "Failed") && $0.status == "True" }
    }

    /// The API accepts any text as an image; what is no reference names nothing in a repo. With a digest of another
    /// algorithm the tag still counts.
    private static func reference(_ image: String) -> ImageReference? {
        let text = image.filter { !$0.isWhitespace }
        return (try? ImageReference(text)) ?? (try? ImageReference(String(text.prefix { $0 != "@" })))
    }
}

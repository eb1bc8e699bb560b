// Why a registry did not delete a manifest or a tag. It goes by the response: a self-hosted registry's name tells nothing.
import Images
import Registry

enum DeletionRefusal: Equatable {
    /// The manifest has to stay, and its tags can be deleted.
    case tagsOnly
    /// This manifest has to stay with its tags. Others can be deleted.
    case protected
    /// The registry deletes nothing.
    case disabled

    /// GitLab and Google keep what an index lists, even an index without a tag. GitLab also denies every deletion by
    /// digest in a project that has a rule for protected or immutable tags.
    private static let tagsOnlyCodes: Set<String> = [
        "MANIFEST_REFERENCED", "PROTECTED_MANIFEST", "GOOGLE_MANIFEST_DANGLING_PARENT_IMAGE",
        "GOOGLE_MANIFEST_REFERRING_MANIFEST",
    ]
    /// GitLab's two, which come with 401; Quay's; and ACR's for a locked image.
    private static let protectedCodes: Set<String> = [
        "PROTECTED_TAG", "IMMUTABLE_TAG", "TAG_IMMUTABLE", "REGISTRY_DISALLOWED_OPERATION",
    ]

    /// Nil for any other failure, such as a missing permission.
    init?(status: Int, codes: [String] = [], message: String, in repository: RepositoryName) {
        // Artifact Registry and Docker Hub document no code. The message may quote the repository's name.
        let saysImmutable = message.lowercased().split { !$0.isLetter && !$0.isNumber && !"/-_".contains($0) }
            .contains { ["immutable", "immutability"].contains($0) && $0 != repository.path }
        guard (400..<500).contains(status), status != 429 else { return nil }
        if codes.contains(where: Self.tagsOnlyCodes.contains) {
            self = .tagsOnly
        } else if codes.contains(where: Self.protectedCodes.contains) || saysImmutable {
            self = .protected
        } else if status == 412 || (status == 405 && codes == ["DENIED"]) {
            // Harbor's for an immutable tag and for what an index lists; zot's for the latter.
            self = .protected
        } else if status == 405 {
            self = .disabled
        } else {
            return nil
        }
    }

    init?(_ error: RegistryError, in repository: RepositoryName) {
        self.init(status: error.status ?? 0, codes: error.codes, message: error.reason, in: repository)
    }
}

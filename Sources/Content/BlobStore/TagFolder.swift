// Names the folders of `TagDirectory`.
import Digests

/// A folder holds the `:local` stages of one project for one owner, or what the store remembers of a registry's repository.
package enum TagFolder {
    private static let registryPrefix = "cache-"
    /// No project's name begins with it.
    private static let jobPrefix = "_"
    private static let hashDigits = 32

    /// - Parameter partition: a job's part of the store; "" for the user of the host.
    package static func of(project: String, partition: String) -> String {
        partition.isEmpty ? project : "\(jobPrefix)\(hash(partition + "\n" + project))-\(project.prefix(64))"
    }

    /// The name is a hash, since that of a repository may be too long for a file.
    package static func of(repository: String) -> String { registryPrefix + hash(repository) }

    package static func isOfRegistry(_ name: String) -> Bool {
        name.hasPrefix(registryPrefix)
            && Hexadecimal.isText(String(name.dropFirst(registryPrefix.count)), count: hashDigits)
    }

    /// Whether the folder has the stages that the user of the host built for the project `name`.
    package static func isOfHostUser(_ name: String) -> Bool { !name.hasPrefix(jobPrefix) && !isOfRegistry(name) }

    private static func hash(_ text: String) -> Substring { BlobDigest(of: Array(text.utf8)).hex.prefix(hashDigits) }
}

// What `gitWorktree` says about a shallow clone, in which most ancestry questions have no answer.
import Fetching
import Git

package enum ShallowClonePolicy: Sendable {
    case keep, unshallow, reject

    package init(forceShallowClone: Bool, allowUnshallow: Bool) {
        self = forceShallowClone ? .keep : allowUnshallow ? .unshallow : .reject
    }

    func apply(to repository: Repository) throws {
        guard repository.isShallow, self != .keep else { return }
        let problem = "the repository is a shallow clone, and git mappings need its history to reuse stages"
        let alternative = "or set gitWorktree.forceShallowClone: true and reuse fewer stages."
        guard self == .unshallow else {
            throw BuildingError(
                "\(problem). Run `git fetch --unshallow`, set gitWorktree.allowUnshallow: true, \(alternative)")
        }
        do { try repository.unshallow() } catch {
            throw BuildingError("\(problem); \(error) Clone the whole history, \(alternative)")
        }
    }
}

// A git history drawn from a seed: branches that get commits, merges and force pushes.
import Digests
package import Stages
import Synchronization

package struct Branches: Sendable {
    /// The one git mapping of drawn images.
    package static let mapping = "params"

    /// A commit is the set of its ancestors' numbers and its own, so ancestry needs no repository.
    private var heads: [Set<Int>]
    private var commits: [Set<Int>] = [[0]]

    /// They begin as siblings, or at one commit.
    package init(count: Int, _ random: inout SeededGenerator) {
        heads = Array(repeating: [0], count: count)
        move(&random)
    }

    package mutating func move(_ random: inout SeededGenerator) {
        for branch in heads.indices {
            switch random.below(10) {
            case 0..<2: continue
            case 2..<6: heads[branch] = commit(on: heads[branch])
            case 6..<8: heads[branch] = commit(on: heads[branch].union(random.pick(heads)))
            // A force push.
            default: heads[branch] = commit(on: random.pick(commits))
            }
        }
    }

    package mutating func addCommit(to branch: Int) { heads[branch] = commit(on: heads[branch]) }

    private mutating func commit(on ancestors: Set<Int>) -> Set<Int> {
        commits.append(ancestors.union([commits.count]))
        return commits[commits.count - 1]
    }

    package func head(_ branch: Int) -> MappingCommit { MappingCommit(id: Self.id(heads[branch])) }

    /// What a build of `branch` checks out: its head, or at times a virtual merge of it into the first branch.
    package func checkout(_ branch: Int, _ random: inout SeededGenerator) -> MappingCommit {
        guard branch > 0, random.chance(15) else { return head(branch) }
        let (from, into) = (Self.id(heads[branch]), Self.id(heads[0]))
        return MappingCommit(id: "merge-\(from)-\(into)", merge: .init(from: from, into: into))
    }

    private static func id(_ commit: Set<Int>) -> String { commit.sorted().map(String.init).joined(separator: ".") }

    /// Equal commits count.
    package static func isAncestor(_ commit: String, of head: String) -> Bool {
        Set(commit.split(separator: ".")).isSubset(of: head.split(separator: "."))
    }

    /// Whether a stage with `labels` may be part of a build of `head`. Written apart from `Selection`, which it checks.
    package static func allows(_ labels: [String: String], at head: MappingCommit) -> Bool {
        guard let recorded = MappingCommit(labels: labels, mapping: mapping) else { return false }
        return isAncestor(recorded.merge?.from ?? recorded.id, of: head.merge?.from ?? head.id)
    }
}

extension DrawnProject {
    /// Most images get git files, in one stage and all after it. As in werf, the digests name no commit.
    package func withGit(_ random: inout SeededGenerator) -> DrawnProject {
        var copy = self
        for image in images.indices where image == 0 || random.chance(80) {
            let count = images[image].stages.count
            for stage in random.below(count)..<count where images[image].stages[stage].work != .base {
                copy.images[image].stages[stage].hasGit = true
                copy.images[image].stages[stage].text += " with git"
            }
        }
        return copy
    }

    package func at(_ head: MappingCommit) -> DrawnProject {
        var copy = self
        for image in images.indices { copy.images[image].head = head }
        return copy
    }
}

extension DrawnImage {
    /// Follows the text of a git stage's work, and is followed by the commit.
    static let commitMark: Character = "@"
}

extension ExecRequest {
    /// Of a git stage.
    var commit: String? {
        words.first?.split(separator: " ").last.flatMap {
            $0.first == DrawnImage.commitMark ? String($0.dropFirst()) : nil
        }
    }
}

extension SimulatedWorld {
    /// The commits at which the layers of a stage were made, with those of the stages below it.
    func commits(in id: StageID) -> [String] {
        state.withLock { state in
            var (commits, next): ([String], StageID?) = ([], id)
            while let content = next.flatMap({ state.stored[$0]?.content }) {
                commits += content.layers.compactMap { state.commits[$0.diffID] }
                next = if case .published(let below) = content.root { below } else { nil }
            }
            return commits
        }
    }
}

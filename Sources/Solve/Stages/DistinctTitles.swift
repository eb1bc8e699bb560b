// Gives the stages of an image distinct names, the same in the log and in `weft explain` (Output.md#console).

/// Each Dockerfile stage counts its instructions from 1, so several may have a `RUN1`: the second is called `RUN1.2`.
package struct DistinctTitles {
    private var counts: [String: Int] = [:]

    package init() {}

    package mutating func add(_ title: StageTitle) -> StageTitle {
        let key = title.description
        let count = counts[key, default: 0] + 1
        counts[key] = count
        guard count > 1 else { return title }
        var distinct = title
        distinct.name += ".\(count)"
        return distinct
    }
}

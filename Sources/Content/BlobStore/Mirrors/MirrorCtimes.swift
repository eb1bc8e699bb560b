// States whether the files of a mirror may keep the ctimes that they had in another version.

/// A real copy gives every file a new ctime, and some tools key their caches by that. Only a step with a cache mount can
/// compare two versions, so only its mirrors pay for a system call on each unchanged file.
package enum MirrorCtimes: Sendable {
    case any
    case new

    func allow(_ mirror: MirrorSummary?) -> Bool { self == .any || mirror?.hasNewCtimes == true }
}

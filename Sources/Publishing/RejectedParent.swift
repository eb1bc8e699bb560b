// Why a stage was not published that stands on one that counts no more since it was planned: planned again, it can be.
import Digests
import Stages

struct RejectedParent: Error, CustomStringConvertible {
    let parent: StageID
    let child: StageTitle

    static let reason = "it was rejected or cleaned away while this build made a stage on it"

    var description: String {
        "the stage \(child) was not published: \(parent), which it was built on, was rejected or cleaned away meanwhile. "
            + "Build again"
    }
}

// Why a stage was not published that stands on one that counts no more since it was planned: planned again, it can be.
import Digests
import Stages

struct RejectedParent: Error, CustomStringConvertible {
    let parent: StageID
    let child: StageTitle

    static let reason = "it was rejected or deleted by a cleanup while this build was building on it"

    var description: String {
        "the stage \(child) was not published: its parent \(parent) was rejected or deleted by a cleanup during the "
            + "build. Build again"
    }
}

// Defines the error for a stage whose parent became unusable during the build.
import Digests
import Stages

/// A stage was not published because its parent was rejected or deleted after the build was planned. Planning again
/// resolves that.
struct RejectedParent: Error, CustomStringConvertible {
    let parent: StageID
    let child: StageTitle

    static let reason = "it was rejected or deleted by a cleanup while this build was building on it"

    var description: String {
        "the stage \(child) was not published: its parent \(parent) was rejected or deleted by a cleanup during the "
            + "build. Build again"
    }
}

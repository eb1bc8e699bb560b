// What a build for another system than Linux can not do (Platforms.md#other-systems).

import Images
package import Stages

extension LoweredImage {
    package func checkSystems() throws(StagingError) {
        for stage in stages {
            if let platform = stage.programPlatform, platform.os != "linux" {
                throw StagingError(
                    place: stage.title.place,
                    reason:
                        "RUN is in a stage for \(platform), and weft runs only Linux programs: begin the stage with "
                        + "FROM --platform=$BUILDPLATFORM, and cross-compile for $TARGETOS")
            }
            // Windows layers keep their files below `Files/`, so a COPY from or onto them would give a wrong image.
            if case .base(let base) = stage.work, base.config.platform.os == "windows", base.linked == nil {
                throw StagingError(
                    place: stage.title.place,
                    reason: "\(base.reference.text) is a Windows image, whose layers weft can't read: copy the files "
                        + "into a stage FROM scratch, or use a BuildKit builder")
            }
        }
    }
}

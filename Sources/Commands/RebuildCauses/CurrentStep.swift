// A step of the running build: its fingerprint, and what only the comparison needs of it.

package import MeshProtocol

package struct CurrentStep: Sendable {
    package var stored: ImageFingerprint.Step
    /// Its number among the image's stages.
    var stage = 0
    var isMiss = false
    var ignoresCache = false
    /// False for the stages of Stapel, which come and go with patches, and for the whole of an image.
    var isInstruction = true
    /// The ids of the `FileHashes` that its key depends on.
    var files: [UInt64] = []
    /// The references of its base images, by the names of their values. They are not stored: an argument may be in them.
    var bases: [String: String] = [:]
    /// Its arguments reach it only by expansion, so they count only if one of its settings has changed, too.
    var expandsArguments = false
}

// Gives advice for a step that failed because it started a program of another platform.
import Images

/// `ForeignProgramHint` recognizes an exec format error in the output of a step.
enum ForeignProgramHint {
    /// Nil unless `output` has the kernel's ENOEXEC in the words of a runtime or a shell, or shows that a shell read an ELF
    /// file as a script, as busybox does.
    static func text(for output: String, in platform: Platform?) -> String? {
        let signs = ["xec format error", "not an executable for this platform", "\u{7f}ELF"]
        guard let platform, signs.contains(where: output.contains) else { return nil }
        return
            "this step runs only \(platform) programs: if the program is for another platform, run it in a stage of that "
            + "platform (FROM --platform), or take the one for $TARGETARCH"
    }
}

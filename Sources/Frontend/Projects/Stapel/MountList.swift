// `mount` of a Stapel image: each has one source, which giterminism must allow, and a target of its own.
import GoCompat

enum MountList {
    static func read(_ image: FieldReader, context: DocumentContext) throws(ConfigError) -> [StapelMount] {
        var mounts: [StapelMount] = []
        var targets: Set<[UInt8]> = []
        for node in try image.list("mount") ?? [] {
            let fields = try FieldReader(node, in: context.source, section: "a mount")
            try fields.allow(["from", "fromPath", "to"])
            let mount = StapelMount(source: try source(fields, context), to: try fields.absolutePath("to"))
            guard mount.to != "/" else {
                throw fields.error("to", "nothing can be mounted at `/`.", hint: "Use a directory below it.")
            }
            guard targets.insert(Array(mount.to.utf8)).inserted else {
                throw fields.error("to", "there are two mounts at \(mount.to).", hint: "Keep one.")
            }
            mounts.append(mount)
        }
        return mounts
    }

    private static func source(
        _ fields: FieldReader, _ context: DocumentContext
    ) throws(ConfigError) -> StapelMount.Source {
        let hint = "Write `from: tmp_dir`, `from: build_dir` or `fromPath: PATH`."
        switch (try fields.nonEmpty("from"), try fields.nonEmpty("fromPath")) {
        case ("tmp_dir", nil): return .temporaryDirectory
        case ("build_dir", nil):
            if !context.giterminism.allowsMountOfBuildDirectory {
                try context.requireLoose(
                    fields.node, "a mount of `build_dir`", orSet: "config.stapel.mount.allowBuildDir")
            }
            return .buildDirectory
        case (nil, let written?):
            // Cleaned first: permission for `/cache` is none for `/cache/../etc`.
            let path = GoPath.clean(written)
            guard context.options.looseGiterminism || context.giterminism.allowsMount(fromPath: path) else {
                throw context.forbidden(
                    fields.node, "a mount of the path `\(path)`", by: "config.stapel.mount.allowFromPaths")
            }
            return .path(path)
        case (nil, nil): throw fields.source.error(fields.node, "a mount needs a source.", hint: hint)
        case (let name?, nil): throw fields.error("from", "unknown mount source `\(name)`.", hint: hint)
        case (_?, _?):
            throw fields.error("fromPath", "a mount can't have both `from` and `fromPath`.", hint: "Keep one.")
        }
    }
}

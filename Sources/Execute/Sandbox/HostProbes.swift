// Checks of what steps need of the kernel and of the store's file system.
import CLinux
import Glibc
package import Linux
import SystemPackage

// Safety: a constant C string is copied at once.

/// Each probe gives nil, or the cause and the cure.
package enum HostProbes {
    /// Every build that unpacks a layer or runs a step needs it.
    package static func openat2() -> HostProblem? { Kernel.openat2Problem }

    /// Only nodes that run steps in user namespaces need it; builds do without.
    package static func mountSetattr() -> HostProblem? {
        Kernel.problem(
            ofCall: "mount_setattr", since: "5.19", neededTo: "run steps in user namespaces",
            linux_probe_mount_setattr())
    }

    /// Throws the first thing that keeps this host from running any step in `store`.
    package static func requireForSteps(store: String, scratch: String? = nil) throws(HostProblem) {
        if let problem = openat2() ?? overlayUpper(in: store, scratch: scratch) { throw problem }
    }

    /// Whether `directory`, which need not exist, can hold the upper directories of overlays. Takes about a millisecond and
    /// leaves nothing behind. For other users than root, only the type of the file system is checked.
    ///
    /// - Parameter scratch: where the probe may write; nil: in `directory` or its nearest existing parent.
    package static func overlayUpper(in directory: String, scratch: String? = nil) -> HostProblem? {
        let existing = scratch ?? nearestExisting(directory)
        if let type = unsuitableTypes[Kernel.magic(of: existing)] {
            return problem(directory, "is on \(type), which cannot hold the writable layer of an overlay")
        }
        guard geteuid() == 0 else { return nil }
        let path = existing + "/.weft-probe-\(UInt64.random(in: .min ... .max))"
        defer { try? TreeRemoval.remove(FilePath(path)) }
        do {
            for name in ["", "/features", "/lower", "/upper", "/work", "/merged"] {
                try Kernel.ensureDirectory(path + name)
            }
            // First, because the kernel logs a mount that lacks one of these.
            let features = try Kernel.openDirectory(FileName(path + "/features"))
            defer { withExtendedLifetime(features) {} }
            if let feature = unsafe linux_missing_upper_feature(features.raw, UserNamespace.isActive ? 1 : 0) {
                let name = unsafe String(cString: feature)
                return problem(directory, "is on a file system without \(name), which overlays need")
            }
        } catch {
            return isDiskFull(error.code) ? nil : problem(directory, "is not writable (\(error.reason))")
        }
        return trialMount(in: path, for: directory)
    }

    /// `path` if it exists, else the nearest of its parents that does.
    package static func nearestExisting(_ path: String) -> String {
        var path = FilePath(path)
        while Kernel.magic(of: path.string) < 0, path.removeLastComponent() {}
        return path.isEmpty ? "." : path.string
    }

    /// Magic numbers of linux/magic.h: overlayfs refuses these whatever their options are.
    private static let unsuitableTypes: [Int64: String] = [
        0x794c_7630: "overlayfs", 0x6969: "NFS", 0xff53_4d42: "CIFS", 0xfe53_4d42: "SMB", 0x4d44: "FAT",
        0x2011_bab0: "exFAT", 0xf15f: "eCryptfs", 0x6175_6673: "aufs",
    ]

    private static func trialMount(in path: String, for directory: String) -> HostProblem? {
        let writable = Overlay.Writable(upper: path + "/upper", work: path + "/work")
        do {
            try Overlay(lower: [path + "/lower"], writable: writable).mount(at: path + "/merged")
            try Overlay.unmount(path + "/merged")
            return nil
        } catch {
            let code = (error as? SystemError)?.code ?? EINVAL
            switch code {
            case ENODEV: return HostProblem(cause: "this kernel has no overlayfs", cure: "run `modprobe overlay`")
            case EPERM where UserNamespace.isActive:
                return HostProblem(
                    cause: "this kernel does not let a user namespace mount an overlay in \(directory)",
                    cure: "use Linux 5.11 or newer, or run weft as root")
            case EPERM, EACCES:
                return HostProblem(
                    cause: "weft is not permitted to mount an overlay in \(directory)",
                    cure: "run it as root, and in a container with --privileged")
            default:
                guard !isDiskFull(code) else { return nil }
                return problem(directory, "cannot hold an overlay (\(SystemError.text(code)); dmesg has the reason)")
            }
        }
    }

    /// That passes, and whoever meets it has a better message.
    private static func isDiskFull(_ code: Int32) -> Bool { code == ENOSPC || code == EDQUOT }

    private static func problem(_ directory: String, _ fact: String) -> HostProblem {
        HostProblem(
            cause: "the store \(directory) \(fact)",
            cure: "choose a directory on ext4, XFS or Btrfs with --backend-storage-path (`store` in a node's config); "
                + "in a container, mount a volume there")
    }
}

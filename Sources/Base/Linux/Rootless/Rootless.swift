// The state of a process that runs for a user other than root, as root of a user namespace.
import CLinux
import Glibc
import Synchronization

// Safety: argument arrays live until the child is started.

package final class Rootless: Sendable {
    /// Who the namespace's root is on the host.
    package enum Root: Sendable {
        /// For the user's own builds.
        case user
        /// For a node, which runs other people's steps. Their IDs leave out the user's, so they cannot open the
        /// user's files, and yet files in the store have their plain owners. ID-mapped mounts would need the host's root.
        case subordinate

        /// The mapping that a store was filled under. A node's store belongs to a subordinate ID, and not to the user.
        package init(ofStore path: String) {
            let owner = (try? Kernel.status(FileName(path + "/"), at: Kernel.workingDirectory))?.owner
            self = [nil, 0, UserAccount.effectiveID].contains(owner) ? .user : .subordinate
        }
    }

    /// The user's UID and GID in a namespace whose root is `subordinate`. No image is likely to have it.
    static let asideID: UInt32 = 0xFFFF_EFF7

    package let root: Root
    /// Who runs this process, as the host sees it.
    package let user: UserAccount
    package let namespace: UserNamespace
    /// In memory, for what root keeps in /run/weft. It may not exist yet.
    package let stateDirectory: String
    /// The socket of a process outside the namespace, which answers one request at a time.
    private let spawnServer: Mutex<Handle>

    static let state = Mutex<Result<Rootless, HostProblem>?>(nil)

    /// Nil unless `enter` has succeeded. It does not change once the process has a second thread.
    package static var current: Rootless? { state.withLock { try? $0?.get() } }

    package static var isActive: Bool { current != nil }

    /// Why `enter` failed.
    package static var problem: HostProblem? {
        state.withLock { if case .failure(let problem) = $0 { problem } else { nil } }
    }

    /// The user's IDs inside a node's namespace, for files that the user must own. Nil in other processes.
    package static var fileOwner: FileOwner? {
        current?.root == .subordinate ? FileOwner(uid: asideID, gid: asideID) : nil
    }

    /// Lets a program outside the namespace read the files of `directory`, which lies in `top`.
    package static func giveToUser(_ directory: String, below top: String) {
        guard let owner = fileOwner, let files = try? Kernel.names(in: Kernel.openDirectory(FileName(directory))) else {
            return
        }
        let names = directory.dropFirst(top.count).split(separator: "/")
        let parents = (0...names.count).map { top + names.prefix($0).map { "/" + $0 }.joined() }
        for path in parents + files.map({ directory + "/" + $0.text }) { _ = unsafe lchown(path, owner.uid, owner.gid) }
    }

    /// The result of a chown(2) to `owner`, as if `asideID` were not mapped: no file of an image may become the user's.
    static func refusingAside(_ owner: FileOwner, _ code: CInt) -> CInt {
        guard owner.uid == asideID || owner.gid == asideID, fileOwner != nil else { return code }
        errno = EINVAL
        return -1
    }

    init(_ root: Root, user: UserAccount, users: IDMap, groups: IDMap, stateDirectory: String, spawnServer: Handle) {
        self.root = root
        self.user = user
        self.stateDirectory = stateDirectory
        namespace = UserNamespace(users: users, groups: groups, userName: user.name)
        self.spawnServer = Mutex(spawnServer)
    }

    /// Every user may create names in /dev/shm, so the directory must prove to be this one's.
    package func makeStateDirectory() throws {
        let status = try? {
            try Kernel.ensureDirectory(stateDirectory)
            return try Kernel.status(try FileName(stateDirectory), at: Kernel.workingDirectory)
        }()
        guard let status, status.kind == .directory, status.owner == 0, status.permissions & 0o022 == 0 else {
            throw HostProblem(
                cause: "\(stateDirectory) is not a directory that only \(user.name) can write to",
                cure: root == .user ? "set XDG_RUNTIME_DIR to one that is" : "have its owner or root remove it")
        }
    }

    /// Starts a child of this process with the user's own IDs and mounts. Inside the namespace, ssh would read root's
    /// home, root's files would belong to nobody, and setuid programs would gain nothing. Gives its ID, or -errno.
    ///
    /// - Parameter attachment: nil for a session of its own.
    func spawnOutside(
        _ arguments: CStrings, _ environment: CStrings, streams: [CInt], _ attachment: Command.Attachment?
    ) -> CInt {
        let group: CInt = attachment.map { $0 == .sameGroup ? 0 : 1 } ?? 2
        return spawnServer.withLock { server in
            unsafe linux_spawn_through(
                server.raw, arguments.pointers, environment.pointers, streams, group,
                attachment == .boundToThread ? 1 : 0)
        }
    }

    /// kill(2) for a child, which may be one of `spawnOutside` and so have another UID than this process.
    static func signal(_ number: CInt, to child: pid_t) {
        _ = fileOwner.map { linux_kill_as($0.uid, child, number) } ?? kill(child, number)
    }
}

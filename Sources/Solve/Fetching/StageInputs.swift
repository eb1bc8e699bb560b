// What stages take from the project: read from the project itself, or sent by the coordinator.
package import Stages
package import SystemPackage

package protocol StageInputs: Sendable {
    /// The files of `key`.
    func snapshot(of stage: StageIndex, _ key: ContextKey) throws -> ContextSnapshot
    /// What ADD takes from the web: where this process has it, or written into `directory`, which is made then.
    func file(_ remote: RemoteFile, of stage: StageIndex, into directory: FilePath) async throws -> FetchedFile
    /// The bytes of a secret; nil when the image has none with that id.
    func secret(_ id: String, of stage: StageIndex) throws -> [UInt8]?
    /// The SSH agent with this id; throws when there is none.
    func sshExchange(_ id: String) throws -> SSHExchange
    /// Names the files of `key`, for step keys.
    func contextName(of stage: StageIndex, _ key: ContextKey) throws -> String
}

// With what a node signs its results, and by what those of others are checked: made of the files of its certificate.
import CommandSupport
package import Logging
package import PKI
package import RemoteExecution
import SystemPackage

extension MeshFiles {
    package func signer(_ read: Read) throws -> StepVerdicts.Signer {
        guard let signer = StepVerdicts.Signer(key: read.key, certificate: read.leaf) else {
            throw UsageError("the key \(key) does not match \(certificate): run `weft ca renew` to issue a new pair")
        }
        return signer
    }
}

extension StepVerdicts {
    package convenience init(
        _ files: MeshFiles, signer: Signer?, denials: @escaping @Sendable () -> DenyList, _ logger: Logger
    ) throws {
        self.init(
            signer: signer, authority: try AuthorityCertificate(file: FilePath(files.authority)), denials: denials,
            now: { Clock.seconds }, logger: logger)
    }
}

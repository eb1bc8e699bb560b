// The detail of an error from which buildx prints the Dockerfile's lines around the failed instruction.

import Dockerfiles
import GRPC
import Images

extension DockerfileSource {
    /// The whole file travels with each warning, and with an error in a trailer, twice in base64.
    var isQuotable: Bool { bytes.count <= 16 << 10 }

    /// - Parameter text: has `NAME:LINE`; of several the first counts.
    func detail(at text: String) -> GRPCStatus.Detail? {
        guard isQuotable, let location = location(in: text) else { return nil }
        let source = CanonicalJSON.object(["info": json, "ranges": location.ranges])
        return GRPCStatus.Detail(typeURL: "github.com/moby/buildkit/errdefs.Source+json", value: source.bytes)
    }
}

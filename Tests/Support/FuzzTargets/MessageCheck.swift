// Messages between nodes: whatever one of their readers takes is written again, and read as the same.
import BuildRecords
import Gossip
import MeshProtocol
package import RPC
import Reports
import Stages

package enum MessageReaders {
    /// Arguments and results of all calls, with what they are made of. A test finds what is missing here.
    package static let all: [any Message.Type] = [
        AvailabilityAnswer.self, AvailabilityQuery.self, CertificateAnswer.self, CertificateQuery.self,
        ClaimAnswers.self, ClaimQuery.self, ClaimRefresh.self, ClaimReleases.self, DrainReason.self,
        GossipPacket.self, ImportAnswer.self, ImportQuery.self, Lacking.self, LayerBlobs.self, LayerQuery.self,
        PatchAnswer.self, PatchQuery.self,
        LedgerAnswer.self, LedgerQuery.self,
        MemberRows.self, NeedsQuery.self, NodeInfo.self, CachedSteps.self, ShippedRequest.self, SSHReply.self,
        SSHRequest.self, StageEvents.self, RecordQuery.self, RecordAnswer.self, TerminalRequest.self,
        TerminalReply.self, StageEntry.self, LogEntry.self, ImageEntry.self, UsageQuery.self, NodeUsage.self,
        RegistryQuery.self, RegistryAnswer.self,
        ShardOutcome.self, StageOutcome.self, StageWork.self, StepQuery.self,
        HandoverRequest.self, BuildDemand.self, BuildSlots.self, CacheMountTransfer.self, SlotRequest.self,
        SlotReply.self,
        RecallRequest.self, DurationQuery.self, DurationAnswer.self, FingerprintQuery.self, FingerprintAnswer.self,
        ImageFingerprint.self,
    ]
}

/// Every reader gets the same bytes: an input needs no name of its message, and goes on when there are more of them.
func checkMessage(_ bytes: [UInt8]) throws(BrokenProperty) {
    for reader in MessageReaders.all { try check(bytes, as: reader) }
}

private func check<Value: Message>(_ bytes: [UInt8], as reader: Value.Type) throws(BrokenProperty) {
    let value: Value
    do throws(MessageError) {
        value = try Value(encoded: bytes)
    } catch {
        return try require(!error.description.isEmpty, "no reason")
    }
    let encoded = value.encoded
    guard let again = try? Value(encoded: encoded) else {
        throw BrokenProperty(description: "written, it is refused: \(reader) \(encoded)")
    }
    try require(again.encoded == encoded, "written and read, it is another \(reader)")
}

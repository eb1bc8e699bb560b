// Leases: keys that go when nobody keeps them.
import GRPC

package struct EtcdLease: Hashable, Sendable {
    package let id: Int64
    /// Seconds until it ends, as etcd granted or counted them.
    package let seconds: Int64

    /// Nil when `bytes` are not a lease response.
    package static func read(_ bytes: ArraySlice<UInt8>) -> EtcdLease? { WrittenLease(bytes)?.lease }
}

extension EtcdClient {
    /// `id` 0: etcd chooses one.
    package func grantLease(seconds: Int64, id: Int64 = 0) async throws -> EtcdLease {
        let body = ProtoWriter.message { fields in
            fields.number(1, seconds)
            fields.number(2, id)
        }
        return try await ask(EtcdCall("lease grant", "Lease/LeaseGrant", body, isWrite: true)) {
            EtcdLease.read($0)
        }
    }

    /// Nil when the lease is lost. Asked twice it is kept once.
    package func keepLease(_ id: Int64) async throws -> EtcdLease? {
        // A stream of questions and answers, of which there is one each.
        let call = EtcdCall("lease keepalive", "Lease/LeaseKeepAlive", Self.naming(id), isWrite: false)
        let lease = try await ask(call) { EtcdLease.read($0) }
        // An answer without a time is etcd's way to say that there is no such lease.
        return lease.seconds > 0 ? lease : nil
    }

    /// Its keys go with it; false when there was no such lease.
    package func revokeLease(_ id: Int64) async throws -> Bool {
        do {
            try await perform(EtcdCall("lease revoke", "Lease/LeaseRevoke", Self.naming(id), isWrite: true))
            return true
        } catch let error as EtcdError where error.isNotFound {
            return false
        }
    }

    /// Nil when there is no such lease.
    package func lease(_ id: Int64) async throws -> EtcdLease? {
        let call = EtcdCall("lease time", "Lease/LeaseTimeToLive", Self.naming(id), isWrite: false)
        let lease = try await ask(call) { EtcdLease.read($0) }
        return lease.seconds > 0 ? lease : nil
    }

    private static func naming(_ id: Int64) -> [UInt8] { ProtoWriter.message { $0.number(1, id) } }
}

private struct WrittenLease: ProtoMessage {
    var header: WrittenHeader?
    var id: Int64 = 0
    var seconds: Int64 = 0

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: header = try field.message()
        case 2: id = try field.number()
        case 3: seconds = try field.number()
        default: break
        }
    }

    var lease: EtcdLease? { header.map { _ in EtcdLease(id: id, seconds: seconds) } }
}

// Who is a member of the cluster, and how that changes.
import GRPC

package struct EtcdPeer: Hashable, Sendable {
    package let id: UInt64
    /// Empty until it was started.
    package let name: String
    package let peerURLs: [String]
    package let clientURLs: [String]
    /// Gets the data, and has no vote yet.
    package let isLearner: Bool

    /// Nil when `bytes` are not a member list.
    package static func list(_ bytes: ArraySlice<UInt8>) -> [EtcdPeer]? { WrittenMembers(bytes)?.all }
}

extension EtcdClient {
    package func members() async throws -> [EtcdPeer] {
        try await ask(EtcdCall("member list", "Cluster/MemberList", [], isWrite: false)) { EtcdPeer.list($0) }
    }

    package func addMember(peerURLs: [String], asLearner: Bool) async throws -> EtcdPeer {
        let body = ProtoWriter.message { fields in
            for url in peerURLs { fields.data(1, present: url.utf8) }
            fields.flag(2, asLearner)
        }
        return try await ask(EtcdCall("member add", "Cluster/MemberAdd", body, isWrite: true)) {
            WrittenAddition($0)?.member?.peer
        }
    }

    /// False when there is no such member.
    package func removeMember(_ id: UInt64) async throws -> Bool {
        do {
            try await perform(EtcdCall("member remove", "Cluster/MemberRemove", Self.naming(id), isWrite: true))
            return true
        } catch let error as EtcdError where error.isNotFound {
            return false
        }
    }

    /// Changes where the other members reach one.
    package func updateMember(_ id: UInt64, peerURL: String) async throws {
        let body = ProtoWriter.message { fields in
            fields.number(1, id)
            fields.data(2, present: peerURL.utf8)
        }
        try await perform(EtcdCall("member update", "Cluster/MemberUpdate", body, isWrite: true))
    }

    /// Makes a learner a voter; etcd refuses until the learner has nearly all data.
    ///
    /// Take `id` from the leader's member list: etcd 3.4 skips that check while the leader has not applied the addition.
    package func promoteMember(_ id: UInt64) async throws {
        try await perform(EtcdCall("member promote", "Cluster/MemberPromote", Self.naming(id), isWrite: true))
    }

    private static func naming(_ id: UInt64) -> [UInt8] { ProtoWriter.message { $0.number(1, id) } }
}

private struct WrittenMember: ProtoMessage {
    var id: UInt64 = 0
    var name = ""
    var peerURLs: [String] = []
    var clientURLs: [String] = []
    var isLearner = false

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: id = try field.number()
        case 2: name = try field.text()
        case 3: peerURLs.append(try field.text())
        case 4: clientURLs.append(try field.text())
        case 5: isLearner = try field.flag()
        default: break
        }
    }

    var peer: EtcdPeer {
        EtcdPeer(id: id, name: name, peerURLs: peerURLs, clientURLs: clientURLs, isLearner: isLearner)
    }
}

private struct WrittenMembers: ProtoMessage {
    var header: WrittenHeader?
    var peers: [EtcdPeer] = []

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: header = try field.message()
        case 2: peers.append(try field.message(WrittenMember.self).peer)
        default: break
        }
    }

    var all: [EtcdPeer]? { header.map { _ in peers } }
}

private struct WrittenAddition: ProtoMessage {
    var member: WrittenMember?

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        if field.tag == 2 { member = try field.message() }
    }
}

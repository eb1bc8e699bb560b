// How a member is, and its alarms. These calls are about one member: its endpoint is named.
import GRPC

package struct MemberStatus: Hashable, Sendable {
    package let member: UInt64
    package let version: String
    /// Bytes of the database's file, and of what is in use of it.
    package let databaseBytes: Int64
    package let databaseBytesInUse: Int64
    /// 0: it knows none.
    package let leader: UInt64
    package let term: UInt64
    package let isLearner: Bool
    /// Of its own copy of the history.
    package let revision: Int64
    /// Alarms and troubles in etcd's words.
    package let errors: [String]

    /// Nil when `bytes` are not a status response.
    package static func read(_ bytes: ArraySlice<UInt8>) -> MemberStatus? { WrittenStatus(bytes)?.status }
}

package struct EtcdAlarm: Hashable, Sendable {
    package let member: UInt64
    /// `NOSPACE`: the quota is reached, and nothing can be written. `CORRUPT`: members differ.
    package let kind: String

    /// Nil when `bytes` are not an alarm list.
    package static func list(_ bytes: ArraySlice<UInt8>) -> [EtcdAlarm]? { WrittenAlarms(bytes)?.all }
}

extension EtcdClient {
    /// Answered without a quorum, too.
    package func status(of endpoint: String, limit: Duration? = nil) async throws -> MemberStatus {
        var call = EtcdCall("status", "Maintenance/Status", [], isWrite: false)
        call.limit = limit
        return try await ask(call, at: endpoint) { MemberStatus.read($0) }
    }

    package func alarms() async throws -> [EtcdAlarm] {
        try await ask(EtcdCall("alarms", "Maintenance/Alarm", [], isWrite: false)) { EtcdAlarm.list($0) }
    }

    package func disarm(_ alarm: EtcdAlarm) async throws {
        let body = ProtoWriter.message { fields in
            // `DEACTIVATE`
            fields.number(1, Int64(2))
            fields.number(2, alarm.member)
            fields.number(3, WrittenAlarm.number(of: alarm.kind))
        }
        try await perform(EtcdCall("disarm", "Maintenance/Alarm", body, isWrite: true))
    }

    /// Gives back what the database no longer uses. The member answers nobody meanwhile.
    package func defragment(_ endpoint: String) async throws {
        var call = EtcdCall("defragment", "Maintenance/Defragment", [], isWrite: false)
        call.limit = timeouts.maintenance
        _ = try await ask(call, at: endpoint) { WrittenDone($0) }
    }
}

private struct WrittenStatus: ProtoMessage {
    var header: WrittenHeader?
    var version = ""
    var databaseBytes: Int64 = 0
    var databaseBytesInUse: Int64 = 0
    var leader: UInt64 = 0
    var term: UInt64 = 0
    var isLearner = false
    var errors: [String] = []

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: header = try field.message()
        case 2: version = try field.text()
        case 3: databaseBytes = try field.number()
        case 4: leader = try field.number()
        case 6: term = try field.number()
        case 8: errors.append(try field.text())
        case 9: databaseBytesInUse = try field.number()
        case 10: isLearner = try field.flag()
        default: break
        }
    }

    var status: MemberStatus? {
        guard let header else { return nil }
        return MemberStatus(
            member: header.member, version: version, databaseBytes: databaseBytes,
            databaseBytesInUse: databaseBytesInUse, leader: leader, term: term, isLearner: isLearner,
            revision: header.revision, errors: errors)
    }
}

private struct WrittenAlarm: ProtoMessage {
    private static let kinds = ["NONE", "NOSPACE", "CORRUPT"]

    var member: UInt64 = 0
    var kind: UInt64 = 0

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: member = try field.number()
        case 2: kind = try field.number()
        default: break
        }
    }

    /// A kind that is not known here is called by its number.
    var alarm: EtcdAlarm {
        EtcdAlarm(member: member, kind: kind < Self.kinds.count ? Self.kinds[Int(kind)] : "\(kind)")
    }

    static func number(of kind: String) -> UInt64 { kinds.firstIndex(of: kind).map(UInt64.init) ?? UInt64(kind) ?? 0 }
}

private struct WrittenAlarms: ProtoMessage {
    /// etcd 3.4 gives no header with them.
    var all: [EtcdAlarm] = []

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        if field.tag == 2 { all.append(try field.message(WrittenAlarm.self).alarm) }
    }
}

// How a voter's member of etcd is, and what a node needs to become one.
package import RPC

/// A member of the etcd that the voters run.
package struct LedgerMember: Hashable, Sendable {
    /// The node's; empty until the member was started.
    package let name: String
    package let id: UInt64
    /// Where the other members reach it.
    package let url: String
    /// It gets the data, and has no vote yet.
    package let isLearner: Bool
    /// It took part at least once.
    package let isStarted: Bool

    package init(name: String, id: UInt64, url: String, isLearner: Bool, isStarted: Bool) {
        self.name = name
        self.id = id
        self.url = url
        self.isLearner = isLearner
        self.isStarted = isStarted
    }
}

package struct VoterStatus: Hashable, Sendable {
    /// As `weft mesh status` has it: "leader", "voter", "learner", "lost"; empty for a node that is no voter.
    package var word = ""
    /// It has a vote, and agrees with a majority.
    package var agrees = false
    /// Where the other members reach this node's, or would.
    package var url = ""
    /// It has certificates of the ledger.
    package var hasFiles = false
    /// It has them, and its store does not say that it is or was a voter: a spare, or a voter with a new disk.
    package var isCandidate = false
    /// Bytes of the database's file, of what is in use of it, and at which nothing is written any more.
    package var databaseBytes: Int64 = 0
    package var usedBytes: Int64 = 0
    package var quotaBytes: Int64 = 0
    package var alarms: [String] = []
    /// All members, as this one knows them.
    package var members: [LedgerMember] = []

    package init() {}
}

/// What a node is told that becomes a voter.
package struct VoterAssignment: Hashable, Sendable {
    package let members: [LedgerMember]
    /// Nil for a node that has them.
    package let files: VoterFiles?
    /// Of a new, empty ledger that the members begin together, a word that no other has; empty: they go on with theirs.
    package let token: String

    package init(members: [LedgerMember], files: VoterFiles?, token: String = "") {
        self.members = members
        self.files = files
        self.token = token
    }
}

/// A voter's certificate of the ledger, its key, and the authority's certificate, as PEM. Nothing prints them.
package struct VoterFiles: Hashable, Sendable {
    package let certificate: [UInt8]
    package let key: [UInt8]
    package let authority: [UInt8]

    package init(certificate: [UInt8], key: [UInt8], authority: [UInt8]) {
        self.certificate = certificate
        self.key = key
        self.authority = authority
    }
}

extension VoterFiles: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    package var description: String { "(certificates)" }
    package var debugDescription: String { "(certificates)" }
    package var customMirror: Mirror { Mirror(reflecting: "(certificates)") }
}

// MARK: On the wire

extension LedgerMember: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, name)
        fields.number(2, id)
        fields.text(3, url)
        fields.flag(4, isLearner)
        fields.flag(5, isStarted)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        name = try fields.text(1, "name", max: LedgerLimits.wordBytesMax)
        id = try fields.number(2, "id")
        url = try fields.text(3, "url", max: LedgerLimits.urlBytesMax)
        isLearner = try fields.flag(4, "isLearner")
        isStarted = try fields.flag(5, "isStarted")
    }
}

extension VoterStatus: Message {
    private static let alarmsMax = 16

    package func write(to fields: inout FieldWriter) {
        fields.text(1, word)
        fields.text(2, url)
        fields.flag(3, hasFiles)
        fields.count(4, databaseBytes)
        fields.count(5, usedBytes)
        fields.count(6, quotaBytes)
        fields.texts(7, alarms)
        fields.messages(8, members)
        fields.flag(9, agrees)
        fields.flag(10, isCandidate)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        word = try fields.text(1, "word", max: LedgerLimits.wordBytesMax)
        url = try fields.text(2, "url", max: LedgerLimits.urlBytesMax)
        hasFiles = try fields.flag(3, "hasFiles")
        databaseBytes = try fields.count(4, "databaseBytes")
        usedBytes = try fields.count(5, "usedBytes")
        quotaBytes = try fields.count(6, "quotaBytes")
        alarms = try fields.texts(7, "alarms", max: Self.alarmsMax)
        members = try fields.messages(8, "members", max: LedgerLimits.membersMax)
        agrees = try fields.flag(9, "agrees")
        isCandidate = try fields.flag(10, "isCandidate")
    }
}

extension VoterAssignment: Message {
    package func write(to fields: inout FieldWriter) {
        fields.messages(1, members)
        fields.message(2, files)
        fields.text(3, token)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        members = try fields.messages(1, "members", max: LedgerLimits.membersMax)
        files = try fields.optionalMessage(2, "files")
        token = try fields.text(3, "token", max: LedgerLimits.wordBytesMax)
    }
}

extension VoterFiles: Message {
    package func write(to fields: inout FieldWriter) {
        fields.data(1, certificate)
        fields.data(2, key)
        fields.data(3, authority)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        certificate = try fields.data(1, "certificate", max: LedgerLimits.fileBytesMax)
        key = try fields.data(2, "key", max: LedgerLimits.fileBytesMax)
        authority = try fields.data(3, "authority", max: LedgerLimits.fileBytesMax)
    }
}

// etcd's answers to reads and transactions as they are written, and how they become values.
import GRPC

struct WrittenHeader: ProtoMessage {
    var member: UInt64 = 0
    var revision: Int64 = 0

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 2: member = try field.number()
        case 3: revision = try field.number()
        default: break
        }
    }
}

/// Of an answer that says nothing else, or nothing that is asked for.
struct WrittenDone: ProtoMessage {
    var header: WrittenHeader?

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        if field.tag == 1 { header = try field.message() }
    }
}

struct WrittenPair: ProtoMessage {
    var key: [UInt8] = []
    var value: [UInt8] = []
    var createRevision: Int64 = 0
    var modRevision: Int64 = 0
    var version: Int64 = 0
    var lease: Int64 = 0

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: key = try field.data()
        case 2: createRevision = try field.number()
        case 3: modRevision = try field.number()
        case 4: version = try field.number()
        case 5: value = try field.data()
        case 6: lease = try field.number()
        default: break
        }
    }

    var pair: KeyValue {
        KeyValue(
            key: key, value: value, createRevision: createRevision, modRevision: modRevision, version: version,
            lease: lease)
    }
}

struct WrittenRange: ProtoMessage {
    var header: WrittenHeader?
    var pairs: [KeyValue] = []
    var hasMore = false
    var count: Int64 = 0

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: header = try field.message()
        case 2: pairs.append(try field.message(WrittenPair.self).pair)
        case 3: hasMore = try field.flag()
        case 4: count = try field.number()
        default: break
        }
    }

    var answer: RangeAnswer {
        RangeAnswer(pairs: pairs, hasMore: hasMore, count: count, revision: header?.revision ?? 0)
    }
}

struct WrittenDeletion: ProtoMessage {
    var header: WrittenHeader?
    var count: Int64 = 0

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: header = try field.message()
        case 2: count = try field.number()
        default: break
        }
    }
}

struct WrittenTransaction: ProtoMessage {
    private struct Part: ProtoMessage {
        var answer: TransactionAnswer.Part?

        mutating func take(_ field: ProtoField) throws(MalformedMessage) {
            switch field.tag {
            case 1: answer = .got(try field.message(WrittenRange.self).answer)
            case 2: answer = .put
            case 3: answer = .deleted(try field.message(WrittenDeletion.self).count)
            case 4: answer = .transaction(try field.message(WrittenTransaction.self).answer)
            default: break
            }
        }
    }

    var header: WrittenHeader?
    var succeeded = false
    var parts: [TransactionAnswer.Part] = []

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: header = try field.message()
        case 2: succeeded = try field.flag()
        case 3:
            // One of a kind that is not known here answers nothing that was asked.
            guard let answer = try field.message(Part.self).answer else { throw MalformedMessage() }
            parts.append(answer)
        default: break
        }
    }

    var answer: TransactionAnswer {
        TransactionAnswer(succeeded: succeeded, revision: header?.revision ?? 0, parts: parts)
    }
}

extension Transaction {
    /// Nil when `bytes` do not answer this transaction.
    package func answer(_ bytes: ArraySlice<UInt8>) -> TransactionAnswer? {
        guard let written = WrittenTransaction(bytes), written.header != nil, isAnswered(by: written.answer) else {
            return nil
        }
        return written.answer
    }
}

extension RangeAnswer {
    /// Nil when `bytes` are no answer to a read.
    package init?(_ bytes: ArraySlice<UInt8>) {
        guard let written = WrittenRange(bytes), written.header != nil else { return nil }
        self = written.answer
    }
}

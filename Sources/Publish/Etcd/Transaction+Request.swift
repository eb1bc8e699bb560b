// Transactions and reads as etcd reads them.
import GRPC

extension Transaction {
    package var request: [UInt8] { ProtoWriter.message { write(to: &$0) } }

    fileprivate func write(to fields: inout ProtoWriter) {
        for compare in compares { fields.message(1) { compare.write(to: &$0) } }
        for operation in success { fields.message(2) { operation.write(to: &$0) } }
        for operation in failure { fields.message(3) { operation.write(to: &$0) } }
    }
}

extension Transaction.Compare {
    fileprivate func write(to fields: inout ProtoWriter) {
        fields.number(1, result.rawValue)
        fields.number(2, targetNumber)
        fields.data(3, keys.key)
        switch target {
        case .version(let number): fields.number(4, present: number)
        case .createRevision(let number): fields.number(5, present: number)
        case .modRevision(let number): fields.number(6, present: number)
        case .value(let value): fields.data(7, present: value)
        }
        fields.data(64, keys.end)
    }

    private var targetNumber: Int64 {
        switch target {
        case .version: 0
        case .createRevision: 1
        case .modRevision: 2
        case .value: 3
        }
    }
}

extension Transaction.Operation {
    fileprivate func write(to fields: inout ProtoWriter) { fields.data(tag, present: request) }

    private var tag: UInt64 {
        switch self {
        case .get: 1
        case .put: 2
        case .delete: 3
        case .transaction: 4
        }
    }

    /// What it is as a call of its own.
    var request: [UInt8] {
        ProtoWriter.message { fields in
            switch self {
            case .get(let get): get.write(to: &fields)
            case .put(let key, let value, let lease):
                fields.data(1, key)
                fields.data(2, value)
                fields.number(3, lease)
            case .delete(let keys):
                fields.data(1, keys.key)
                fields.data(2, keys.end)
            case .transaction(let inner): inner.write(to: &fields)
            }
        }
    }
}

extension Get {
    fileprivate func write(to fields: inout ProtoWriter) {
        fields.data(1, keys.key)
        fields.data(2, keys.end)
        fields.number(3, limit)
        fields.number(4, revision)
        // `DESCEND`, by the keys.
        fields.number(5, Int64(isDescending ? 2 : 0))
        fields.flag(8, isKeysOnly)
        fields.flag(9, isCountOnly)
    }
}

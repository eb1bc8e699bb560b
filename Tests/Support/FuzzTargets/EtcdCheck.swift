// etcd's responses: the gRPC frame and status, and each message that weft reads.
import Etcd
import HTTPTypes

func checkEtcd(_ bytes: [UInt8]) throws(BrokenProperty) {
    try checkMessage(bytes, RangeAnswer.init)
    try checkMessage(bytes, EtcdPeer.list)
    try checkMessage(bytes, EtcdLease.read)
    try checkMessage(bytes, MemberStatus.read)
    try checkMessage(bytes, EtcdAlarm.list)
    let get = Transaction.Operation.get(Get(.one([1])))
    let nested = Transaction(then: [get, .put(key: [1], value: [])], otherwise: [.delete(.one([1]))])
    let transaction = Transaction(then: [.transaction(nested)], otherwise: [get])
    try checkMessage(bytes, transaction.answer)
    if let answer = transaction.answer(bytes[...]) {
        try require(answer.parts.count == 1, "\(answer) does not match the transaction")
    }
    try checkFrame(bytes)
}

/// A field that a later etcd adds changes nothing.
private func checkMessage<Value: Equatable>(
    _ bytes: [UInt8], _ read: (ArraySlice<UInt8>) -> Value?
) throws(BrokenProperty) {
    // Field 1000, a varint.
    let unknown: [UInt8] = [0xC0, 0x3E, 0x01]
    let value = read(bytes[...])
    try require(read((unknown + bytes)[...]) == value, "an unknown first field changes \(Value.self)")
    try require(value == nil || read((bytes + unknown)[...]) == value, "an unknown last field changes \(Value.self)")
}

/// The bytes as the body of a success, and as the text of a failure.
private func checkFrame(_ bytes: [UInt8]) throws(BrokenProperty) {
    func response(status: String, message: String) -> Result<ArraySlice<UInt8>, Refusal> {
        var trailers = HTTPFields()
        for (name, value) in [("grpc-status", status), ("grpc-message", message)] {
            if let name = HTTPField.Name(name) { trailers[name] = value }
        }
        var response = CallAnswer()
        response.take(bytes)
        response.take(trailers)
        return Result { () throws(Refusal) in try response.message() }
    }
    if case .success(let message) = response(status: "0", message: "") {
        let length = (0..<4).reversed().map { UInt8(truncatingIfNeeded: message.count >> (8 * $0)) }
        try require([0] + length + message == bytes, "a frame of another length was accepted")
    }
    guard case .failure(let error) = response(status: "14", message: String(decoding: bytes, as: UTF8.self)) else {
        throw BrokenProperty(description: "a failed call has a message")
    }
    try require(error.reason.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }, "control characters in \(error)")
}

// Objects of one repository through a `git cat-file --batch` that is held open: requests go ahead of the answers.
package import FileTrees
import Linux
import Synchronization
package import SystemPackage

// Safety: the read buffer is lent to read(2) for the length of the call.

/// Reads blobs, trees and commits. Calls from several threads take turns.
package final class ObjectReader: Sendable {
    /// Bytes of one object that `object` reads at once.
    package static let objectMax = 256 * 1_024 * 1_024

    let git: GitProgram
    /// The work tree, or a submodule's.
    package let repository: FilePath
    private let process = Mutex<BatchProcess?>(nil)
    let partialClone: PartialClone

    /// - Parameter gitDirectory: the one with the objects, where it is known.
    package init(_ git: GitProgram, repository: FilePath, gitDirectory: FilePath? = nil) {
        partialClone = PartialClone(git, repository: repository, gitDirectory: gitDirectory)
        self.git = git
        self.repository = repository
    }

    /// The content of one object, which must be of the kind `type`.
    func object(_ id: ObjectID, type: String, limitBytes: Int = objectMax) throws -> [UInt8] {
        var sink = OneObjectSink(id: id, limitBytes: limitBytes)
        try read([id], type: type, into: &sink)
        return sink.bytes
    }

    /// The bytes of a blob, at most `limitBytes`.
    package func blob(_ id: ObjectID, limitBytes: Int = objectMax) throws -> [UInt8] {
        try object(id, type: "blob", limitBytes: limitBytes)
    }

    /// Gives every object to `sink`, in order. `firstIndex` is what the first is called there.
    func read(_ ids: [ObjectID], type: String, firstIndex: Int = 0, into sink: inout some FileSink) throws {
        if ids.isEmpty { return }
        try process.withLock { process in
            let batch = try process ?? BatchProcess(git, repository: repository)
            // After an error the conversation is out of step: the next call begins with a new process.
            process = nil
            do {
                try batch.read(ids, type: type, firstIndex: firstIndex, into: &sink)
            } catch GitError.objectMissing(let id, let repository) where ids.count == 1 {
                // Its one line was the whole answer. A shallow clone may be asked for many commits that it lacks.
                process = batch
                throw GitError.objectMissing(id, repository: repository)
            }
            process = batch
        }
    }
}

private struct OneObjectSink: FileSink {
    let id: ObjectID
    let limitBytes: Int
    var bytes: [UInt8] = []

    mutating func begin(_ index: Int, byteCount: Int) throws {
        guard byteCount <= limitBytes else {
            throw GitError.objectTooLarge(id.hex, bytes: byteCount, limitBytes: limitBytes)
        }
        bytes.reserveCapacity(byteCount)
    }

    mutating func take(_ piece: RawSpan) { unsafe piece.withUnsafeBytes { unsafe bytes += $0 } }
    mutating func end() {}
}

/// One running `git cat-file --batch`; ends when it is let go.
// Safety: unchecked, because it lives in the reader's mutex and is only used while that is held.
private final class BatchProcess: @unchecked Sendable {
    /// Requests sent in one go; half as many may still be unanswered then: 25 KiB, which the socket takes without
    /// blocking.
    private static let requestsAtOnce = 256
    private static let bufferBytes = 256 * 1_024

    /// Git's input and output.
    private let socket: Handle
    /// Git is killed with it.
    private let child: ChildProcess
    private var answers: BatchAnswers

    init(_ git: GitProgram, repository: FilePath) throws {
        do {
            let (ours, theirs) = try ChildIO.socketPair()
            let command = try git.command(["cat-file", "--batch"], in: repository)
            socket = ours
            child = try ChildProcess(command, input: theirs, output: .handle(theirs), errors: .null)
        } catch let error as SystemError {
            throw GitError.system(operation: "starting git", path: repository.string, code: error.reason)
        }
        answers = BatchAnswers(repository: repository.string, bufferBytes: Self.bufferBytes) { [socket] buffer in
            try unsafe buffer.withUnsafeMutableBytes { try unsafe socket.descriptor.read(into: $0) }
        }
    }

    func read(_ ids: [ObjectID], type: String, firstIndex: Int, into sink: inout some FileSink) throws {
        var sent = 0
        for (index, id) in ids.enumerated() {
            if sent < ids.count, sent - index <= Self.requestsAtOnce / 2 {
                let end = min(ids.count, sent + Self.requestsAtOnce)
                try send(ids[sent..<end])
                sent = end
            }
            try answers.read(id, type: type, index: firstIndex + index, into: &sink)
        }
    }

    private func send(_ ids: ArraySlice<ObjectID>) throws {
        var text: [UInt8] = []
        text.reserveCapacity(ids.count * 65)
        for id in ids {
            id.appendHex(to: &text)
            text.append(UInt8(ascii: "\n"))
        }
        do { try ChildIO.send(text, to: socket) } catch { throw answers.ended }
    }
}

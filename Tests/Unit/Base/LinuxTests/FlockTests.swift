// Who gets a lock beside whom, and when it is free again.
import Foundation
import Linux
import SystemPackage
import Testing

@Suite final class `A flock` {
    private let folder = FilePath(NSTemporaryDirectory()).appending("weft-flock-\(UUID())")
    private var path: FilePath { folder.appending("lock") }

    init() throws { try FileManager.default.createDirectory(atPath: folder.string, withIntermediateDirectories: false) }
    deinit { try? FileManager.default.removeItem(atPath: folder.string) }

    @Test(arguments: [Flock.Kind.exclusive, .shared], [Flock.Kind.exclusive, .shared])
    func `is had by two only when both share it`(held: Flock.Kind, asked: Flock.Kind) throws {
        let (first, second) = (try Flock(path), try Flock(path))
        #expect(try first.take(held))
        #expect(try second.take(asked) == (held == .shared && asked == .shared))
        first.release()
        #expect(try second.take(asked))
    }

    @Test func `is free when its holder goes, though a child that is just being started has it open`() throws {
        var holder: Flock? = try Flock(path)
        #expect(try holder?.take() == true)
        let inherited = try #require(try holder?.file.duplicate())
        defer { try? inherited.close() }
        holder = nil
        #expect(try Flock(path).take())
    }

    @Test func `is the same by its path and by its name in an open folder`() throws {
        let directory = try FileDescriptor.open(folder, .readOnly, options: .closeOnExec)
        defer { try? directory.close() }
        let holder = try Flock("lock", at: directory)
        #expect(try holder.take())
        #expect(try !Flock(path).take())
        holder.release()
    }

    @Test func `makes no file where a link points`() throws {
        let target = folder.appending("elsewhere").string
        try FileManager.default.createSymbolicLink(atPath: path.string, withDestinationPath: target)
        #expect(throws: Errno.tooManySymbolicLinkLevels) { try Flock(path) }
        #expect(!FileManager.default.fileExists(atPath: target))
    }
}

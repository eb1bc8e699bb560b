// A temporary folder for one test, and who may do how much in it.
import Foundation
import Glibc
import Linux
import SystemPackage
import TestSupport
import Testing

enum Privilege {
    /// Without root these tests are skipped, except where CI promises root: there they run and fail.
    static let isExpected = geteuid() == 0 || ProcessInfo.processInfo.environment["CI"] == "true"
    static let trait: ConditionTrait = .enabled(if: isExpected, "needs root: mounts and other users")
}

final class Scratch: Sendable {
    let path: FilePath

    init() throws {
        path = FilePath(TemporaryPath.unique())
        try FileManager.default.createDirectory(atPath: path.string, withIntermediateDirectories: false)
    }

    deinit {
        do { try TreeRemoval.remove(path) } catch { Issue.record("the test left files: \(error)") }
    }

    subscript(name: String) -> FilePath { path.appending(name) }

    func bytes(_ name: String) -> [UInt8] { Array((path.string + "/" + name).utf8) }

    /// An empty file, with all folders above it.
    func write(_ name: String) throws {
        let file = self[name]
        try FileManager.default.createDirectory(
            atPath: file.removingLastComponent().string, withIntermediateDirectories: true)
        try Data().write(to: URL(filePath: file.string))
    }

    func link(_ name: String, to target: String) throws {
        try FileManager.default.createSymbolicLink(
            atPath: self[name].string, withDestinationPath: self[target].string)
    }

    func names(_ folder: String = ".") throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: self[folder].string).sorted()
    }

    /// Folders of one name, each in the one before: their path is longer than any that the kernel takes.
    func nest(_ name: String, levels: Int) throws {
        var folder = try FileDescriptor.open(path, .readOnly)
        for _ in 0..<levels {
            let made = unsafe mkdirat(folder.rawValue, name, 0o700)
            try #require(made == 0)
            let next = unsafe openat(folder.rawValue, name, O_RDONLY | O_DIRECTORY)
            try folder.close()
            folder = FileDescriptor(rawValue: next)
        }
        try folder.close()
    }

    /// Runs `body` as somebody who is not root and may write here. For exit tests: it holds for the whole process.
    func asNobody(_ body: () throws -> Void) throws {
        let opened = unsafe chmod(path.string, 0o777)
        try #require(opened == 0)
        let changed = seteuid(65_534)
        try #require(changed == 0)
        defer { seteuid(0) }
        try body()
    }
}

/// Lets this process open `count` more files at once. For exit tests.
func limitDescriptors(to count: Int) throws {
    let spare = (0..<count).map { _ in unsafe open("/dev/null", O_RDONLY) }
    defer { for descriptor in spare { close(descriptor) } }
    // RLIMIT_NOFILE (resource.h).
    let resource = __rlimit_resource_t(7)
    var limit = rlimit()
    let known = unsafe getrlimit(resource, &limit)
    limit.rlim_cur = rlim_t((spare.max() ?? 0) + 1)
    let changed = unsafe setrlimit(resource, &limit)
    try #require(known == 0 && changed == 0)
}

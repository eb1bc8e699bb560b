// Confined paths, listings and atomic writes, on real directories.
import Glibc
import Linux
import SystemPackage
import Testing

extension Scratch {
    fileprivate func handle(_ name: String = ".") throws -> Handle {
        try Kernel.openDirectory(FileName(self[name].string))
    }

    fileprivate func listed() throws -> [String] { try Kernel.names(in: handle()).map(\.text) }

    fileprivate func content(_ name: FileName) throws -> [UInt8] {
        try Kernel.readAll(Kernel.open(name, at: handle(), flags: O_RDONLY), limit: 100)
    }
}

@Suite struct `A directory handle` {
    @Test(arguments: [
        (Kernel.Confinement.inRoot, "../outside", ENOENT), (.inRoot, "link", ENOENT), (.inRoot, "/file", 0),
        (.beneath, "../outside", EXDEV), (.beneath, "link", ELOOP), (.beneath, "/file", EXDEV), (.beneath, "file", 0),
        (.sameMount, "link", ELOOP), (.sameMount, "/proc/version", EXDEV), (.sameMount, "file", 0),
    ]) func `confines a path`(_ confinement: Kernel.Confinement, _ path: String, _ code: Int32) throws {
        let scratch = try Scratch()
        for name in ["outside", "root/file"] { try scratch.write(name) }
        try scratch.link("root/link", to: "outside")
        do {
            let file = try Kernel.open(FileName(path), at: scratch.handle("root"), flags: O_RDONLY, confinement)
            #expect(code == 0 && fcntl(file.raw, F_GETFD) == FD_CLOEXEC)
        } catch let error as SystemError { #expect(error.code == code) }
    }

    @Test func `takes no name with a NUL`() {
        #expect(throws: SystemError.self) { try FileName(bytes: [97, 0, 98]) }
        #expect(throws: SystemError.self) { try FileName("a\0b" as String) }
    }

    @Test func `lists more names than one system call gives, UTF-8 or not`() throws {
        let scratch = try Scratch()
        let directory = try scratch.handle()
        let names = try (1000..<1400).map { try FileName(bytes: Array("\($0)".utf8) + repeatElement(0xff, count: 200)) }
        for name in names { _ = try Kernel.makeFile(name, at: directory) }
        #expect(try Kernel.names(in: directory) == names)
        #expect((11..<400).contains(try Kernel.entries(in: directory, stoppingAfter: 10).count))
        withExtendedLifetime(scratch) {}
    }
}

@Suite struct `An atomic file` {
    @Test(arguments: [AtomicFile.Durability.none, .content, .contentAndName])
    func `replaces the old file when it is committed`(_ durability: AtomicFile.Durability) throws {
        let scratch = try Scratch()
        try AtomicFile.write([1], to: scratch["file"], durability: durability)
        let file = try AtomicFile(scratch["file"], durability: durability)
        try file.append([2, 3])
        #expect(try scratch.content("file") == [1])
        try file.commit()
        #expect(try scratch.content("file") == [2, 3])
        #expect(try scratch.listed() == ["file"])
    }

    @Test func `leaves no draft when it is dropped or fails`() throws {
        let scratch = try Scratch()
        try scratch.write("directory/file")
        try AtomicFile(scratch["dropped"], durability: .none).append([1])
        #expect(throws: SystemError(call: "write", path: scratch["directory"].string, code: EISDIR)) {
            try AtomicFile.write([1], to: scratch["directory"], durability: .none)
        }
        #expect(try scratch.listed() == ["directory"])
    }

    @Test func `does not write through a link that has the name of its draft`() throws {
        let scratch = try Scratch()
        try scratch.write("other")
        try scratch.link("draft", to: "other")
        try AtomicFile.write([1], to: scratch["file"], draft: scratch["draft"], durability: .none)
        #expect(try scratch.content("file") == [1] && scratch.content("other") == [])
    }

    @Test func `can leave a file that is there alone`() throws {
        let scratch = try Scratch()
        for byte: UInt8 in [1, 2] {
            let file = try AtomicFile(scratch["file"], durability: .none)
            try file.append([byte])
            #expect(try file.commitIfAbsent() == (byte == 1))
        }
        #expect(try scratch.content("file") == [1] && scratch.listed() == ["file"])
    }
}

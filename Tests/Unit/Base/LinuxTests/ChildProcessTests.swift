// Starting real programs: what they inherit, and how they are read, stopped and reaped.
import Glibc
import Linux
import SystemPackage
import TestSupport
import Testing

// Safety: a constant path and a signal set are passed to system calls for the length of the call only.

private func shell(_ script: String, _ attachment: Command.Attachment = .ownGroup) -> Command {
    Command(["/bin/sh", "-c", script], environment: ["PATH=/usr/bin:/bin"], attachment)
}

private func text(of command: Command) throws -> String {
    var bytes: [UInt8] = []
    _ = try ChildProcess(command, output: .pipe, errors: nil).watch(drainLimit: nil) { bytes += $1 }
    return String(decoding: bytes, as: UTF8.self)
}

private func exists(_ process: pid_t) -> Bool { kill(process, 0) == 0 }

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `A child process` {
    static let attachments: [Command.Attachment] = [.sameGroup, .ownGroup, .boundToThread]

    @Test(arguments: attachments) func `inherits three descriptors only`(_ attachment: Command.Attachment) throws {
        let leaked = Handle(owning: unsafe open("/dev/null", O_RDONLY))
        defer { withExtendedLifetime(leaked) {} }
        #expect(try text(of: shell("ls /proc/$$/fd; readlink /proc/$$/fd/0; :", attachment)) == "0\n1\n2\n/dev/null\n")
    }

    @Test(arguments: attachments) func `inherits no blocked signal`(_ attachment: Command.Attachment) throws {
        var (all, before) = (sigset_t(), sigset_t())
        unsafe sigfillset(&all)
        unsafe pthread_sigmask(SIG_SETMASK, &all, &before)
        defer { unsafe pthread_sigmask(SIG_SETMASK, &before, nil) }
        let command = Command(["/bin/grep", "SigBlk", "/proc/self/status"], environment: [], attachment)
        #expect(try text(of: command) == "SigBlk:\t0000000000000000\n")
    }

    @Test(arguments: attachments) func `is in the process group that it asked for`(_ way: Command.Attachment) throws {
        let child = try ChildProcess(shell("exec sleep 600", way), output: .null, errors: .null)
        #expect(getpgid(child.id) == (way == .sameGroup ? getpgrp() : child.id))
        child.end()
    }

    @Test(arguments: attachments) func `that cannot start is an error`(_ attachment: Command.Attachment) {
        #expect(throws: SystemError(call: "start", path: "/nowhere", code: ENOENT)) {
            try text(of: Command(["/nowhere"], environment: [], attachment))
        }
        #expect(throws: SystemError.self) { try text(of: shell("true\0; false", attachment)) }
    }

    @Test func `tells an exit code from a signal`() throws {
        #expect(try ChildProcess(shell("exit 137"), output: .null, errors: .null).wait() == .exited(137))
        #expect(try ChildProcess(shell("kill -9 $$"), output: .null, errors: .null).wait() == .signaled(9))
    }

    @Test func `is killed and reaped with its last reference`() throws {
        let id = try ChildProcess(shell("exec sleep 600"), output: .null, errors: .null).id
        #expect(!exists(id))
    }

    @Test func `is killed with the thread that it is bound to`() async throws {
        let child = try await onOwnThread { _ in
            try ChildProcess(shell("exec sleep 600", .boundToThread), output: .null, errors: .null)
        }
        #expect(try child.wait() == .signaled(SIGKILL))
    }

    @Test func `is stopped again and again until it is gone`() throws {
        let child = try ChildProcess(shell("exec sleep 600"), output: .pipe, errors: .pipe)
        var calls = 0
        let end = try child.watch(timeout: .zero) { _, _ in
        } stopping: { child, _ in
            calls += 1
            if calls == 3 { child.signal(SIGTERM) }
        }
        #expect(end.stopped == .timedOut && end.status == .signaled(SIGTERM))
    }

    @Test func `loses no output at the drain limit, though its stream stays open`() throws {
        let pipe = try ChildIO.pipe()
        // The grandchild holds the output until this test closes the pipe.
        let script = "exec 3<&0; cat <&3 & head -c 60000 /dev/zero"
        let child = try ChildProcess(shell(script), input: pipe.read, output: .pipe, errors: .null)
        var count = 0
        let end = try child.watch(drainLimit: .zero) { count += $1.count }
        withExtendedLifetime(pipe) {}
        #expect(count == 60000 && end.status == .exited(0))
    }
}

@Suite(.tags(.io), .timeLimit(.minutes(5))) struct `The output of a command` {
    @Test func `follows from its input and variables, without its errors`() async throws {
        let command = try Command(
            user: "sh", ["-c", "cat; echo $HOME; echo no >&2; exit 3"], variables: ["HOME": "/h"])
        let answer = try await command.output(input: Array("in ".utf8), bytesMax: 6, timeout: .seconds(200))
        #expect(answer.status == .exited(3) && answer.bytes == Array("in /h\n".utf8))
    }

    @Test func `has limits of size and time`() async {
        await #expect(throws: CommandError.outputTooLarge(bytesMax: 100)) {
            try await shell("exec yes").output(bytesMax: 100, timeout: .seconds(200))
        }
        await #expect(throws: CommandError.timedOut(.milliseconds(10))) {
            try await shell("exec sleep 600").output(bytesMax: 100, timeout: .milliseconds(10))
        }
    }

    @Test func `is not awaited by a cancelled task`() async throws {
        let scratch = try Scratch()
        let mark = try FileName(scratch["started"].string)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                _ = try await shell("touch \(mark.text); exec sleep 600").output(bytesMax: 1, timeout: .seconds(600))
            }
            try await waitUntil("the command runs") { try Kernel.status(mark, at: Kernel.workingDirectory) != nil }
            group.cancelAll()
            await #expect(throws: CancellationError.self) { try await group.next() }
        }
    }

    @Test func `comes from no relative directory of PATH, and from no directory of its name`() throws {
        let scratch = try Scratch()
        try scratch.write("sh/file")
        let relative = String(repeating: "../", count: 40) + "bin"
        #expect(Command.find("sh", in: "\(relative):\(scratch.path):/bin") == "/bin/sh")
        #expect(throws: CommandError.notFound) { try Command(user: "sh", [], variables: ["PATH": relative]) }
    }
}

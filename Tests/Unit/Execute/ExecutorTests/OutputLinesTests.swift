// A step's bytes as lines and progress, with secrets hidden wherever the pieces end.
import Reports
import Stages
import Synchronization
import Testing

@testable import Executor

@Suite struct `A step's output` {
    private func events(_ chunks: [String], secrets: [String] = []) -> [String] {
        let seen = Mutex<[String]>([])
        let title = StageTitle(image: "app", name: "RUN1", text: "", place: "")
        let lines = OutputLines(title: title, secrets: secrets.map { Array($0.utf8) }) { event in
            if case .stageOutput(_, let line, _) = event { seen.withLock { $0.append(line) } }
            if case .stageProgress(_, let line) = event { seen.withLock { $0.append("~" + line) } }
        }
        for chunk in chunks { lines.append(Array(chunk.utf8), isError: false) }
        lines.finish()
        return seen.withLock { $0 }
    }

    @Test func `shows progress with the carriage return before or after it`() {
        #expect(events(["1%\r2%\r", "3%\r", "done\r\n\nend"]) == ["~2%", "~3%", "done", "", "end"])
        #expect(events(["\r1%", "\r2%"]) == ["~1%", "~2%", "2%"])
    }

    @Test func `shows no part of a secret`() {
        #expect(events(["\rhunt", "er22\r"], secrets: ["hunter22"]) == ["~***", "***"])
        #expect(events(["hunter22\u{301}"], secrets: ["hunter22"]) == ["***\u{301}"])
        #expect(events(["abcdefgh"], secrets: ["abcde", "defgh"]) == ["***"])
    }

    @Test(arguments: [65_532, 65_540])
    func `hides a secret where a long line is cut`(offset: Int) {
        let padding = String(repeating: "x", count: offset)
        #expect(
            events([padding + "hunter22 and more"], secrets: ["hunter22"]).joined().dropFirst(offset) == "*** and more")
    }
}

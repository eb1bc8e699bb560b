// Which builds of a server share a step that ignores the cache.
import Digests
import Reports
import Stages
import Tasks
import Testing

@testable import BuildDriver

@Suite struct `A step that ignores the cache` {
    private let steps = FreshSteps()
    private let result = StageResult(layer: nil, pulledFrom: nil, duration: .zero)
    private let key = FreshSteps.Key(digest: StageDigest(of: ["a"]), inputs: StepRecord(layer: nil, on: .anything))

    private func turns(_ builds: Int...) -> [String] {
        builds.map { build in
            switch steps.turn(of: build, at: key) {
            case .run: "run"
            case .wait: "wait"
            case .take(_, let node): "take from \(node)"
            }
        }
    }

    private func signal(for build: Int) -> SharedAnswer<Void>? {
        if case .wait(let signal) = steps.turn(of: build, at: key) { signal } else { nil }
    }

    @Test func `runs once, and again for a build that has lost the result`() {
        let (first, second) = (steps.begin(), steps.begin())
        #expect(turns(first, second) == ["run", "wait"])
        let signal = signal(for: second)
        steps.finish(key, of: first, with: result, on: "n1")
        #expect(signal?.current != nil)
        #expect(turns(second, second) == ["take from n1", "run"])
    }

    @Test func `is shared only with builds that began before its build ended`() {
        let first = steps.begin()
        #expect(turns(first) == ["run"])
        steps.finish(key, of: first, with: result, on: "n1")
        let overlapping = steps.begin()
        steps.end(first)
        #expect(turns(overlapping, steps.begin()) == ["take from n1", "run"])
    }

    @Test func `goes to the next build when its own abandons it`() {
        let (first, second, third) = (steps.begin(), steps.begin(), steps.begin())
        #expect(turns(first) == ["run"])
        let signal = signal(for: second)
        steps.abandon(key, of: third)
        #expect(signal?.current == nil)
        steps.abandon(key, of: first)
        #expect(signal?.current != nil)
        #expect(turns(second, third) == ["run", "wait"])
    }

    @Test func `stays with its build while it moves`() {
        let (first, second) = (steps.begin(), steps.begin())
        #expect(turns(first) == ["run"])
        steps.move(key, of: first)
        #expect(turns(second, first, second) == ["wait", "run", "wait"])
    }
}

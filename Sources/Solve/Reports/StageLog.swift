// What the log remembers of a stage that is being worked on: since when, and the end of its output.
import Stages

/// A title without its text, which can be long.
struct StageKey: Hashable, Sendable {
    let image: String
    let name: String
    let place: String

    init(_ title: StageTitle) {
        image = title.image
        name = title.name
        place = title.place
    }

    var title: StageTitle { StageTitle(image: image, name: name, text: "", place: place) }
}

struct StageLog: Sendable {
    /// Lines of output that are repeated when the stage fails.
    static let tailLinesMax = 20

    enum Activity: Sendable {
        case build
        case store(repo: String)
    }

    /// Between two printed states of a progress line.
    private static let progressInterval = Duration.seconds(5)

    var activity: Activity
    let startedAt: Duration
    private(set) var tail: [String] = []
    /// Not printed yet.
    var progress: String?
    private var progressDue: Duration

    init(_ activity: Activity, at time: Duration) {
        self.activity = activity
        startedAt = time
        progressDue = time + .seconds(1)
    }

    mutating func append(_ line: String) {
        if tail.count == Self.tailLinesMax { tail.removeFirst() }
        tail.append(line)
        progress = nil
    }

    mutating func takeProgress(at time: Duration) -> String? {
        guard progress != nil, time >= progressDue else { return nil }
        progressDue = time + Self.progressInterval
        return progress.take()
    }
}

extension LogStyle {
    func heading(_ activity: StageLog.Activity?, _ title: StageTitle) -> String {
        let name = name(title)
        guard case .store(let repo) = activity else { return "Building \(options.unitName) \(name)" }
        return "Store stage \(name) into \(HarmlessText.title(repo))"
    }
}

// Images and their stages as tests draw them: as lowering would make them, named by the same rules.
package import Images
package import Projects
import Reports
import Scheduling
package import Solver
package import Stages

/// One instruction. Numbers are places in `DrawnImage.stages`.
package struct DrawnStage: Hashable, Sendable {
    package enum Work: Hashable, Sendable {
        case base
        case run
        case copy(from: Int?, isLinked: Bool)
        case config
    }

    package var work: Work
    package var text: String
    /// Nil: the stage before this one, or nothing for a base.
    package var on: Int?
    /// It is the first of a Dockerfile stage that stands on another one: named by the name of what it is built on.
    package var begins: Bool
    /// Of a RUN.
    package var hasSecret = false
    /// The id of a RUN's cache mount.
    package var cache: String?
    /// It has the files of `DrawnImage.head`, or of an ancestor.
    package var hasGit = false

    private init(_ work: Work, _ text: String, on: Int?, begins: Bool = false) {
        self.work = work
        self.text = text
        self.on = on
        self.begins = begins
    }

    package static func base(_ name: String) -> DrawnStage { DrawnStage(.base, name, on: nil) }

    package static func run(_ text: String, on: Int? = nil, begins: Bool = false) -> DrawnStage {
        DrawnStage(.run, text, on: on, begins: begins)
    }

    package static func config(_ text: String, on: Int? = nil, begins: Bool = false) -> DrawnStage {
        DrawnStage(.config, text, on: on, begins: begins)
    }

    package static func copy(
        _ text: String, on: Int? = nil, from: Int? = nil, isLinked: Bool = false, begins: Bool = false
    ) -> DrawnStage {
        DrawnStage(.copy(from: from, isLinked: isLinked), text, on: on, begins: begins)
    }

    var keyword: String {
        switch work {
        case .base: "FROM"
        case .run: "RUN"
        case .copy: "COPY"
        case .config: "ENV"
        }
    }
}

package struct DrawnImage: Sendable {
    package struct Need: Sendable {
        package let image: Int
        package let imports: [Dependency.Import]
    }

    package var name: String
    package var isStaged: Bool
    package var stages: [DrawnStage]
    package var needs: [Need] = []
    /// Its first stage is the image of `needs[0]`.
    package internal(set) var standsOnDependency = false
    /// The stages before this one do not see the arguments.
    var firstNamedStage = 0
    /// The images inside it, with the last stage of each; ascending.
    package var inner: [(name: String, last: Int)] = []
    /// What its stages depend on beside their digests' inputs; nil: they are published without records.
    package var hiddenInput: String?
    /// What a base adds to that, which only the expansion of an unstaged image finds.
    package var baseInput: String?
    package var ignoresCache = false
    /// False for a builder like werf, which selects by digest alone whatever the hidden input is.
    package var writesRecords = true
    /// In the labels of its stages. It had other inputs at every other commit.
    package var commit = "c0ffee"
    /// The commit that is built, for its stages with git files.
    package var head: MappingCommit?
    package var platform = Platform.amd64
    /// The name of the image before it, if it is a further platform of that one.
    var platformOf: String?

    package static func staged(_ name: String, _ stages: DrawnStage...) -> DrawnImage {
        DrawnImage(name: name, isStaged: true, stages: stages)
    }

    package static func unstaged(_ name: String, _ stages: DrawnStage...) -> DrawnImage {
        DrawnImage(name: name, isStaged: false, stages: stages)
    }

    /// Built after `image`, which gives it the values of `types` as arguments of the same names.
    package func needing(_ image: Int, _ types: Dependency.ImportType...) -> DrawnImage {
        var copy = self
        let imports = types.map { Dependency.Import(type: $0, targetBuildArg: "\($0.rawValue)\(image)") }
        copy.needs.append(Need(image: image, imports: imports))
        return copy
    }

    /// The image in whose log stage `number` stands.
    func title(of number: Int) -> String { inner.first { $0.last >= number }?.name ?? name }

    /// The place of what stage `number` is built on.
    func parent(_ number: Int) -> Int? {
        if let on = stages[number].on { return on }
        return number == 0 || stages[number].work == .base ? nil : number - 1
    }
}

/// The images of a build, dependencies first.
package struct DrawnProject: Sendable {
    package static let repo = "registry.example.com/shop"

    package var images: [DrawnImage]

    package init(_ images: DrawnImage...) { self.images = images }
    init(images: [DrawnImage]) { self.images = images }

    package func request(
        _ mode: BuildRequest.Mode = .build, tasksLimit: Int? = nil, keepsGoing: Bool = false, runsAhead: Bool = true,
        durations: [UInt8] = [], retries: Int = 0, isPublished: Bool = true
    ) -> BuildRequest {
        let targets = images.map { image in
            var target = BuildTarget(
                name: image.platformOf ?? image.name, platform: image.platform,
                needs: image.needs.map(\.image), isFinal: true,
                configType: image.isStaged ? .staged : .dockerfile, hasEarlySteps: !image.isStaged)
            target.isPublished = isPublished
            return target
        }
        return BuildRequest(
            targets: targets, mode: mode, tasksLimit: tasksLimit, keepsGoing: keepsGoing, runsAhead: runsAhead,
            durations: durations, retries: retries, repo: Self.repo, beganAt: Timestamps.greatest - Timestamps.aheadMax)
    }

    /// As if each stage had taken so many nanoseconds in an earlier build: one that takes much longer gets a second node.
    package func learned(_ duration: Int64) -> [UInt8] {
        var book = DurationBook()
        for (number, image) in images.enumerated() {
            for stage in image.lowered(image: number, arguments: [:]).stages {
                book.record("run \(stage.title)", duration: duration)
            }
        }
        return book.encode()
    }
}

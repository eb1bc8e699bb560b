// One row of the table: what availability costs in a mesh of one size, and how soon news are known.
import GrowthTables

/// Of one node in one second.
struct Cost {
    var bytes = Double.nan
    var microseconds = Double.nan
    var signaturesChecked = Double.nan

    init() {}

    /// While each node gets `gained` things a second.
    init(of mesh: inout HoldingsMesh, seconds: Int, gaining gained: Int) {
        let before = (bytes: mesh.bytesSent, microseconds: mesh.microseconds, checked: mesh.signaturesChecked)
        mesh.run(seconds: seconds, gaining: gained)
        let all = Double(mesh.count * seconds)
        bytes = Double(mesh.bytesSent - before.bytes) / all
        microseconds = Double(mesh.microseconds - before.microseconds) / all
        signaturesChecked = Double(mesh.signaturesChecked - before.checked) / all
    }
}

/// Virtual seconds until other nodes know of a thing: medians of some things.
struct Delays {
    var half = Double.nan
    var most = Double.nan
    var all = Double.nan

    init() {}

    init(_ things: [FollowedThing]) {
        half = things.map { $0.seconds(until: 0.5) }.median
        most = things.map { $0.seconds(until: 0.99) }.median
        all = things.map { $0.seconds(until: 1) }.median
    }
}

struct AvailabilityRow {
    static let header = """
        | nodes | idle: bytes/node/s | µs of CPU/node/s | new layer known to half s | 99 % s | all s | new node knows all s | kB to it | busy: bytes/node/s | µs of CPU/node/s | signatures checked/node/s | new layer known to half s | 99 % s | all s | MB all |
        |---|---|---|---|---|---|---|---|---|---|---|---|---|---|---|
        """

    /// Virtual seconds until a busy mesh is as it stays.
    static let warmUpSeconds = 10
    private static let followedCount = 5
    /// Virtual seconds after which nothing is waited for any more.
    private static let patience = 300

    let size: Int
    let idle: Cost
    let news: Delays
    let joinSeconds: Double
    private let joinBytes: Int
    private(set) var busy = Cost()
    private(set) var busyNews = Delays()
    private let megabytes: Int

    init(size: Int, _ options: Options) {
        self.size = size
        var mesh = HoldingsMesh(size, holding: options.held, lossPercent: options.lossPercent)
        idle = Cost(of: &mesh, seconds: options.seconds, gaining: 0)
        for _ in 0..<Self.followedCount {
            mesh.follow()
            _ = mesh.run(atMost: Self.patience) { $0.followed.allSatisfy(\.isKnownToAll) }
        }
        news = Delays(mesh.takeFollowed())
        mesh.join(holding: options.held)
        joinSeconds = mesh.run(atMost: Self.patience) { $0.newestKnowsAll }
        joinBytes = mesh.bytesToNewest
        if options.gained > 0 {
            mesh.run(seconds: Self.warmUpSeconds, gaining: options.gained)
            for _ in 0..<Self.followedCount { mesh.follow() }
            busy = Cost(of: &mesh, seconds: options.seconds, gaining: options.gained)
            busyNews = Delays(mesh.takeFollowed())
        }
        megabytes = withExtendedLifetime(mesh) { residentMegabytes }
    }

    var line: String {
        let cells = [
            "\(size)", text(idle.bytes, digits: 0), text(idle.microseconds, digits: 0), text(news.half),
            text(news.most), text(news.all), text(joinSeconds), "\(joinBytes / 1000)", text(busy.bytes, digits: 0),
            text(busy.microseconds, digits: 0), text(busy.signaturesChecked, digits: 0), text(busyNews.half),
            text(busyNews.most), text(busyNews.all), "\(megabytes)",
        ]
        return "| \(cells.joined(separator: " | ")) |"
    }
}

extension Picture {
    init(_ rows: [AvailabilityRow]) {
        self.init(
            sizes: rows.map(\.size),
            seconds: [
                Series("new layer known to all", rows.map(\.news.all)), Series("to half", rows.map(\.news.half)),
                Series("to all in a busy mesh", rows.map(\.busyNews.all)),
                Series("new node knows all", rows.map(\.joinSeconds)),
            ], bytes: [Series("busy", rows.map(\.busy.bytes)), Series("idle", rows.map(\.idle.bytes))])
    }
}

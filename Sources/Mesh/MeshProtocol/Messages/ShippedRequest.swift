// A stage order with everything that the node can't read for itself, and what comes of it.
package import Images
package import RPC
package import Reports
import Scheduling
package import Stages

/// Roots of contents are scratch or bases.
package struct ShippedRequest: Sendable {
    /// Name of the build: for fairness, logs and claims. `[a-z0-9-]`, 1 to 64 bytes.
    package let build: String
    package let order: ExecRequest
    package let contexts: [ShippedContext]
    package internal(set) var layers: [ShippedLayer]
    package let secrets: [ShippedSecret]
    /// Name of the actor at the other end of the link that hears what the stage says.
    package let watcher: String
    /// `CachePartition.name` of the build, and after `admitted` that of the step.
    package internal(set) var partition: String
    /// `CachePartition.name` of the build after `admitted`. It is not sent.
    package internal(set) var home = ""
    /// From a server, `CertifiedPeer.actor` of the caller that it builds for. Otherwise empty.
    package var caller = ""
    /// The rest of the shard: the node makes them after this one, on what it made.
    package internal(set) var following: [ShippedRequest]
    /// The groups whose builds share slots as one, the widest first: a server's caller, and that caller's command.
    package internal(set) var groups: [String]

    /// The mirrors from which the client reads the order's bases.
    package var mirrors: ClientMirrors = [:]
    /// With it, `order.parent` and `layers` lack their lowest layers.
    package internal(set) var earlier: EarlierLayers?

    private static let groupsMax = 4
    /// Contexts of one order.
    package static let contextsMax = 1_000

    package init(
        build: String, order: ExecRequest, contexts: [ShippedContext], layers: [ShippedLayer], secrets: [ShippedSecret],
        watcher: String, partition: String, following: [ShippedRequest] = [], groups: [String] = []
    ) {
        self.build = build
        self.order = order
        self.contexts = contexts
        self.layers = layers
        self.secrets = secrets
        self.watcher = watcher
        self.partition = partition
        self.following = following
        self.groups = groups
    }
}

/// What became of a shard's stages, as far as the node went: all but the last were made. Never empty.
package struct ShardOutcome: Sendable {
    package let outcomes: [StageOutcome]

    package init(_ outcomes: [StageOutcome]) {
        precondition(!outcomes.isEmpty, "an order always comes to something")
        self.outcomes = outcomes
    }
}

/// The outcome of an order is a value; only the link's failure is thrown.
package enum StageOutcome: Sendable {
    case made(StageResult)
    case failed(message: String, isRetryable: Bool)
    /// All of the node's memory, so many bytes, was not enough.
    case outOfMemory(message: String, memory: Int64)
    case stopped
    /// The node could not fetch a base: whoever may can send it, and ask again.
    case unsupplied(message: String)
    /// As `CacheMountUnavailable`. Only a step that states needs ends so.
    case lacksCache(message: String)
    /// The node drains or is full: give the order to another.
    case refused(reason: String)
    /// The step left the queue at the request of its client.
    case recalled
}

extension ShippedRequest: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, build)
        fields.message(2, order)
        fields.messages(3, contexts)
        fields.messages(4, layers)
        fields.messages(5, secrets)
        fields.text(6, watcher)
        fields.text(7, partition)
        fields.messages(8, following)
        fields.texts(9, groups)
        fields.message(10, earlier)
        fields.text(11, caller)
        mirrors.write(to: &fields, at: 12)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        build = try fields.buildName(1, "build")
        order = try fields.message(2, "order")
        contexts = try fields.messages(3, "contexts", max: Self.contextsMax)
        layers = try fields.messages(4, "layers")
        secrets = try fields.messages(5, "secrets", max: ShippedSecret.secretsMax)
        watcher = try fields.buildName(6, "watcher")
        partition = try fields.text(7, "partition", max: CachePartition.bytesMax)
        following = try fields.messages(8, "following", max: Scheduler.Shard.stagesMax - 1)
        guard following.allSatisfy({ $0.following.isEmpty }) else {
            throw MessageError("following", .invalid("has a request with nested requests"))
        }
        groups = try fields.texts(9, "groups", max: Self.groupsMax)
        guard groups.allSatisfy(WireName.isBuild) else { throw MessageError("groups", .invalid("has an invalid name")) }
        earlier = try fields.optionalMessage(10, "earlier")
        caller = try fields.text(11, "caller", max: StepTaint.actorBytesMax)
        mirrors = try ClientMirrors(from: &fields, at: 12)
    }
}

/// The first outcome stands for itself, as it did before shards had more than one stage.
extension ShardOutcome: Message {
    package func write(to fields: inout FieldWriter) {
        outcomes[0].write(to: &fields)
        fields.messages(Self.restTag, Array(outcomes.dropFirst()))
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let first = try StageOutcome(from: &fields)
        let rest = try fields.messages(Self.restTag, "rest", as: StageOutcome.self, max: Scheduler.Shard.stagesMax - 1)
        outcomes = [first] + rest
    }

    /// Greater than the tag of any outcome.
    private static let restTag = 64
}

extension StageOutcome: Message {
    package func write(to fields: inout FieldWriter) {
        switch self {
        case .made(let result): fields.message(1, result)
        case .failed(let message, let isRetryable):
            fields.group(2) { fields in
                fields.text(1, message)
                fields.flag(2, isRetryable)
            }
        case .outOfMemory(let message, let memory):
            fields.group(2) { fields in
                fields.text(1, message)
                fields.count(8, memory)
            }
        case .stopped: fields.group(3) { _ in }
        case .refused(let reason): fields.group(4) { $0.text(1, reason) }
        case .unsupplied(let message): fields.group(5) { $0.text(1, message) }
        case .lacksCache(let message): fields.group(6) { $0.text(1, message) }
        case .recalled: fields.group(7) { _ in }
        }
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        switch try fields.caseTag() {
        case 1: self = .made(try fields.message(1, "made"))
        case 2:
            self = try fields.group(2, "failed") { fields throws(MessageError) in
                let message = try fields.text(1, "message")
                let isRetryable = try fields.flag(2, "isRetryable")
                let memory: Int64 = try fields.count(8, "memory")
                return memory > 0
                    ? .outOfMemory(message: message, memory: memory)
                    : .failed(message: message, isRetryable: isRetryable)
            }
        case 3: self = try fields.group(3, "stopped") { _ in .stopped }
        case 4:
            self = try fields.group(4, "refused") { fields throws(MessageError) in
                .refused(reason: try fields.text(1, "reason"))
            }
        case 5:
            self = try fields.group(5, "unsupplied") { fields throws(MessageError) in
                .unsupplied(message: try fields.text(1, "message"))
            }
        case 6:
            self = try fields.group(6, "lacksCache") { fields throws(MessageError) in
                .lacksCache(message: try fields.text(1, "message"))
            }
        case 7: self = try fields.group(7, "recalled") { _ in .recalled }
        case let tag: throw MessageError("", .unknownCase(tag))
        }
    }
}

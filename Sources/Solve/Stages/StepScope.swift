// Defines the partitions whose cached steps a build may use (Scopes.md#what-is-shared).
package import Digests

/// A scope has the one partition that a build writes, and those that it may read. A store's keys include the partition,
/// so no lookup finds a result of a partition that is not listed here.
package struct StepScope: Hashable, Sendable {
    /// `CachePartition.name` of what the build writes; "" for the user of the host.
    package let partition: String
    /// The class's partition, if `partition` is a client's personal one. The results of both count as the build's own.
    package private(set) var common: String?
    /// The build may use all results of these.
    package let trusted: [String]
    /// The protected refs of its repository. It may use their results that no secret has touched.
    package private(set) var protected: [String] = []
    /// The steps that protected refs share with all repositories. Their keys cover all that a caller controls.
    package private(set) var shared: [String] = []

    package init(partition: String, trusted: [String] = []) {
        self.partition = partition
        self.trusted = trusted
    }

    /// - Parameters:
    ///   - reused: the other classes whose results the config allows.
    ///   - reusesSecrets: the config allows results of the repository's protected refs that a secret has touched.
    package init(_ own: CachePartition, reusing reused: [String] = [], reusesSecrets: Bool = false) {
        let classes = [own.buildClass] + reused.filter { $0 != own.buildClass }
        if own.isScoped {
            let others = classes.map(own.protected).filter { $0 != own }.map(\.name)
            self.init(partition: own.name, trusted: reusesSecrets ? others : [])
            protected = reusesSecrets ? [] : others
        } else {
            self.init(partition: own.name, trusted: Array(classes.dropFirst()))
            common = own.isPersonal ? own.common.name : nil
        }
        shared = classes.map { own.shared(in: $0).name }
    }

    /// The scope of whoever runs weft on the host itself.
    package static let owner = StepScope(partition: "")

    /// A client's lookups skip `shared`: a key proves no access to the step's inputs. It gets such a result by sending the step.
    package var forClient: StepScope {
        var scope = self
        scope.shared = []
        return scope
    }

    /// The partitions that the build writes.
    package var own: [String] { [partition] + [common].compactMap(\.self) }

    /// All partitions that the build reads, the best first.
    package var partitions: [String] { own + trusted + protected + shared }

    /// Whether the build may use a record that was built for `producer`.
    package func permits(_ record: StepRecord, of producer: String) -> Bool {
        guard !wouldLeak(record) else { return false }
        return own.contains(producer) || trusted.contains(producer)
            || protected.contains(producer) && record.taint.audience >= .repository
            || shared.contains(producer) && record.taint.audience == .buildClass
    }

    /// Whether the record is one that 0.4.0 or earlier shared too widely. A lookup by a client gets no record without an
    /// owner. A step that a node has admitted to the class does, since its request shows that it has no secret.
    package func wouldLeak(_ record: StepRecord) -> Bool {
        record.mayComeFromReview || common != nil && record.lacksOwner
    }

    /// The store's key for a copy of the record. A client's copy of its class's result serves the whole class.
    package func key(of step: StageDigest, for record: StepRecord) -> StageDigest {
        Self.key(of: step, own.last { $0 == record.statement?.partition } ?? partition)
    }

    /// The store's key for a result of this build.
    package func key(of step: StageDigest) -> StageDigest { Self.key(of: step, partition) }

    /// The store's keys for the step in `partitions`.
    package func keys(of step: StageDigest) -> [StageDigest] {
        partitions.map { Self.key(of: step, $0) }
    }

    /// The digest itself for the user of the host.
    package static func key(of step: StageDigest, _ partition: String) -> StageDigest {
        partition.isEmpty ? step : StageDigest(of: ["weft-class", partition, step.hex])
    }
}

extension StepRecord {
    /// Whether a secret may have touched the result, although its partition names no client. That holds for the steps
    /// that 0.4.0 ran with a secret, and for all steps of earlier releases.
    package var lacksOwner: Bool {
        taint.audience == .scope && statement.map { CachePartition(name: $0.partition).isCommon } == true
    }
}

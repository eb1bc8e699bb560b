// Admits a step with its expected memory, and retries it with more if the shared limit killed it.
import Logging
import MeshProtocol
import NodeState
import Reports
import Sandbox
import Solver
import Stages
import Synchronization

final class MemoryAdmission: Sendable {
    private let admission: Admission
    private let node: String
    private let total: Int64
    private let logger: Logger
    private let peaks: Mutex<MemoryPeaks<Int>>

    init(_ admission: Admission, node: String, total: Int64, logger: Logger) {
        self.admission = admission
        self.node = node
        self.total = total
        self.logger = logger
        peaks = Mutex(MemoryPeaks(total: total))
    }

    /// Nil when the node accepts no more work. Throws `NodeTooSmall` for a step that does not fit alone.
    ///
    /// - Parameters:
    ///   - share: bytes to reserve for an unknown step, and for each step of a class with a lower limit than the node's.
    ///   - limits: those under which `execute` runs it, with a meter.
    func run(
        _ order: ShippedRequest, share: Int64, _ limits: StepLimits, _ voice: StageLogBroadcaster,
        _ execute: () async throws -> StageResult
    ) async throws -> StageResult? {
        guard order.order.work.runsProgram, let meter = limits.meter else {
            return try await admission.run(
                order.build, groups: order.groups, isFinal: order.order.isFinal, isCopy: !order.order.work.runsProgram,
                voice: voice, execute)
        }
        let key = Self.key(of: order)
        let hasClassLimit = (limits.memory ?? total) < total
        var reserved = hasClassLimit ? share : peaks.withLock { $0.reservation(for: key) } ?? share
        var kills = 0
        while true {
            do {
                // A killed step stays here: another node would not know how much to reserve.
                var result = try await admission.run(
                    order.build, groups: order.groups, memory: reserved, isFinal: order.order.isFinal,
                    voice: kills == 0 ? voice : nil,
                    execute)
                result?.peakMemory = learn(from: meter, key).peak
                return result
            } catch {
                let reading = learn(from: meter, key)
                if error is CancellationError || error is StageRecalled { throw error }
                if reading.exceededLimit != nil, !hasClassLimit { throw tooSmall(error) }
                kills += 1
                let more = peaks.withLock { $0.reservation(afterKills: kills, reserved: reserved, peak: reading.peak) }
                guard reading.hitSharedLimit, let more else { throw error }
                reserved = more
                announceRetry(of: order.order.title, with: more, voice)
            }
        }
    }

    private func learn(from meter: MemoryMeter, _ key: Int) -> MemoryMeter.Reading {
        let reading = meter.take()
        peaks.withLock { $0.record(key, peak: reading.peak) }
        return reading
    }

    /// The key stays the same when the step's inputs change. A collision costs one wrong estimate.
    private static func key(of order: ShippedRequest) -> Int {
        let title = order.order.title
        return [order.buildClass, title.image, title.name, title.text, order.order.origins?.platform ?? ""].hashValue
    }

    private func tooSmall(_ error: any Error) -> NodeTooSmall {
        NodeTooSmall(
            "\(error) (it needs more than the \(ReadableNumber.bytes(total)) that \(node) has for all stages: raise "
                + "`capacity.memory`, or add a larger node)", memory: total)
    }

    private func announceRetry(of title: StageTitle, with bytes: Int64, _ voice: StageLogBroadcaster) {
        let size = ReadableNumber.bytes(bytes)
        logger.warning("stage killed for the shared memory limit", metadata: ["stage": "\(title)", "next": "\(size)"])
        voice.add(
            .warning(
                "\(title) was killed for the memory limit that stages share on \(node): retrying with \(size) reserved")
        )
    }
}

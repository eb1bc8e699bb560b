// Repeats a step on its host when the first run shows that it needs other conditions.
import Reports
import Stages

/// `StepAttempts` retries a step traced, or with cold cache mounts. Tracing and each cache cause at most one retry.
enum StepAttempts {
    static func run<Value>(
        _ order: ExecRequest, report: (BuildEvent) -> Void,
        _ attempt: (ExecRequest, _ isTraced: Bool) async throws -> Value
    ) async throws -> Value {
        var order = order
        var isTraced = false
        while true {
            do { return try await attempt(order, isTraced) } catch is NeedsTracing where !isTraced {
                report(.stageOutput(order.title, line: NeedsTracing.notice, isError: false))
                isTraced = true
            } catch let retry as MountRetry {
                report(.stageOutput(order.title, line: retry.notice, isError: false))
                order.coldCaches.formUnion(retry.caches)
            } catch let error as CacheMountUnavailable where error == .unconfirmed {
                report(.stageOutput(order.title, line: "weft: \(error)", isError: false))
                throw error
            }
        }
    }
}

// Runs tasks on the thread of an event loop, so that they exchange bytes with its connections without waking a thread.
import NIOCore
import NIOPosix

/// Tasks that prefer it must not block: every connection of the loop waits for them.
package final class LoopExecutor: TaskExecutor {
    /// That of the HTTP/2 connection whose request the current task answers.
    @TaskLocal package static var ofRequest: LoopExecutor?

    /// The runtime does not retain an executor for all its uses, so these live as long as the process, like their loops.
    private static let all = MultiThreadedEventLoopGroup.singleton.makeIterator().map(LoopExecutor.init)

    private let loop: any EventLoop

    private init(_ loop: any EventLoop) { self.loop = loop }

    /// Nil for a loop that is not in the shared group.
    static func of(_ loop: any EventLoop) -> LoopExecutor? { all.first { $0.loop === loop } }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.execute { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

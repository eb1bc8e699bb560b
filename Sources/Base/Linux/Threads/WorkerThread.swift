// A thread that can be joined, and a lock with a condition: what a bounded queue needs of pthreads.
import Glibc

// Safety: mutex and condition live at fixed addresses owned by one object; the thread's body is retained until it ran.

@safe package final class Signal: @unchecked Sendable {
    private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
    private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)

    package init() {
        unsafe pthread_mutex_init(mutex, nil)
        unsafe pthread_cond_init(condition, nil)
    }

    deinit {
        unsafe pthread_cond_destroy(condition)
        unsafe pthread_mutex_destroy(mutex)
        unsafe condition.deallocate()
        unsafe mutex.deallocate()
    }

    package func lock() { unsafe pthread_mutex_lock(mutex) }
    package func unlock() { unsafe pthread_mutex_unlock(mutex) }
    /// Only while locked; may return without reason.
    package func wait() { unsafe pthread_cond_wait(condition, mutex) }

    package func unlockAndWake() {
        unsafe pthread_cond_broadcast(condition)
        unlock()
    }

    package func unlockAndWakeOne() {
        unsafe pthread_cond_signal(condition)
        unlock()
    }
}

package final class WorkerThread {
    private var thread = pthread_t()

    private final class Body {
        let run: @Sendable () -> Void
        init(_ run: @escaping @Sendable () -> Void) { self.run = run }
    }

    /// Nil when the system gives no more threads.
    /// - Parameter stackBytes: nil for the system's default.
    package init?(stackBytes: Int? = nil, _ run: @escaping @Sendable () -> Void) {
        var attributes = pthread_attr_t()
        unsafe pthread_attr_init(&attributes)
        defer { unsafe pthread_attr_destroy(&attributes) }
        if let stackBytes { unsafe pthread_attr_setstacksize(&attributes, stackBytes) }
        let body = unsafe Unmanaged.passRetained(Body(run))
        let code = unsafe pthread_create(
            &thread, &attributes,
            { context in
                if let context = unsafe context { unsafe Unmanaged<Body>.fromOpaque(context).takeRetainedValue().run() }
                return nil
            }, body.toOpaque())
        guard code == 0 else {
            unsafe body.release()
            return nil
        }
    }

    package func join() { pthread_join(thread, nil) }

    /// Starts a thread that is never joined; false when the system gives no more threads.
    @discardableResult
    package static func detach(stackBytes: Int? = nil, _ run: @escaping @Sendable () -> Void) -> Bool {
        guard let worker = WorkerThread(stackBytes: stackBytes, run) else { return false }
        pthread_detach(worker.thread)
        return true
    }
}

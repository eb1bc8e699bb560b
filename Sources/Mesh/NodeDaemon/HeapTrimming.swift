// Gives a node's free memory back to the kernel.
import Linux

enum HeapTrimming {
    private static let interval = Duration.seconds(10)

    /// Runs until it is cancelled.
    static func run(on threads: BlockingThreads) async {
        while (try? await Task.sleep(for: interval)) != nil {
            await withTaskExecutorPreference(threads) { Heap.trim() }
        }
    }
}

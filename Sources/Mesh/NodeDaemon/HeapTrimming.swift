// Gives the free memory of a node or a server back to the kernel.
package import Linux

package enum HeapTrimming {
    private static let interval = Duration.seconds(10)

    /// Runs until it is cancelled.
    package static func run(on threads: BlockingThreads) async {
        while (try? await Task.sleep(for: interval)) != nil {
            await withTaskExecutorPreference(threads) { Heap.trim() }
        }
    }
}

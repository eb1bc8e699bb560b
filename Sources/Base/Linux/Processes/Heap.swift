// Keeps the C library's heap of a long-running process close to what is in use.
import CLinux

package enum Heap {
    /// glibc's default is eight for each core. In each of them, long-lived allocations pin pages that are otherwise free.
    private static let arenasMax = 2
    /// The size of a gzip member and of nghttp2's frame buffer, and above the pieces in which bodies are streamed.
    private static let mappedBytesMin = 1 << 20
    /// Free bytes at the top of an arena that are kept: a stream's window.
    private static let keptBytesMax = 4 << 20

    /// glibc raises its threshold to the largest mapping that was freed. Large buffers then come from the arenas, small
    /// allocations settle in the holes that they leave, and each new buffer extends the heap. A fixed threshold ends that.
    ///
    /// Call it before threads are started: arenas that exist stay.
    package static func limitFragmentation() {
        _ = linux_heap_limits(CInt(arenasMax), CInt(mappedBytesMin), CInt(keptBytesMax))
    }

    /// Returns the free pages inside all arenas to the kernel, which `free` does only for those at the top.
    package static func trim() { _ = linux_heap_trim() }
}

// Serializes the fetches of concurrent builds into one repository.
import Linux
import SystemPackage

/// The holder's fetch ends by its timeout at the latest. Where the file system can't lock a directory, git's own
/// locks keep the clone sound, and one of two builds may fail.
func withFetchLock(_ directory: FilePath, _ body: () throws -> Void) rethrows {
    let lock = try? Flock(directory: directory)
    try? lock?.wait()
    try withExtendedLifetime(lock, body)
}

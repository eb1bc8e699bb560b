// Provides the directories of a container that runs outside a build.
package import BlobStore
package import SystemPackage

/// `RunPlace` holds the overlay and bundle directories of one such container. `remove` deletes them all.
package struct RunPlace {
    private let place: StagePlace
    package let bundle: FilePath

    package init(in store: Store) throws {
        place = try StagePlace(in: store, mountPoints: MountPoints())
        work = try place.makeFolder("work")
        bundle = try place.makeFolder("bundle")
    }

    package var upper: FilePath { place.upper }
    package let work: FilePath
    package var merged: FilePath { place.merged }

    package func remove() { place.remove() }
}

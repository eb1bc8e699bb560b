// Which mounts an image takes over from the labels of its base.
import Projects
import StapelStages
import Testing

struct MountLabelsTests {
    private let mounts = [
        StapelMount(source: .temporaryDirectory, to: "/tmp"), StapelMount(source: .buildDirectory, to: "/cache"),
        StapelMount(source: .buildDirectory, to: "/more"), StapelMount(source: .path("/etc/a--b"), to: "/host"),
    ]

    @Test func labelsAreWerfs() {
        #expect(
            MountLabels.labels(of: mounts) == [
                "werf-mount-type-tmp-dir": "/tmp", "werf-mount-type-build-dir": "/cache;/more",
                "werf-mount-type-custom-dir---etc--a--b": "/host",
            ])
    }

    @Test func aBaseOfTheProjectPassesOnWhatItsLabelsStillName() {
        #expect(MountLabels.mounts(own: [], declared: mounts, labels: MountLabels.labels(of: mounts)) == mounts)
        #expect(MountLabels.mounts(own: [], declared: mounts, labels: [:]).isEmpty)
    }

    @Test func anExternalBaseGetsNothingOfTheHost() {
        var labels = MountLabels.labels(of: mounts)
        labels["werf-mount-type-tmp-dir"] = "/tmp;;/;/../.werf/stapel"
        let own = StapelMount(source: .buildDirectory, to: "/more")
        #expect(
            MountLabels.mounts(own: [own], declared: [], labels: labels)
                == [own] + ["/tmp", "/cache"].map { StapelMount(source: .temporaryDirectory, to: $0) })
    }
}

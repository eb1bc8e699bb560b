// Which `fromPath` mounts keep a stage on the client.
import Stages
import Testing

@Suite struct `A fromPath` {
    @Test(arguments: [("/var/cache", true), ("/var/cache/apt", true), ("/var/cached", false), ("/var", false)])
    func `is a cache at and below a declared path only`(path: String, isCache: Bool) {
        let mount = RunMount.hostPath(path: path, target: "/m", build: "b").replacingHostPath(in: ["/var/cache"])
        let work = StageWork.stapel(StapelWork(commands: StapelCommands(language: .bash, items: [], mounts: [mount])))
        #expect(work.requiredCapabilities == (isCache ? .bash : [.bash, .client]))
        #expect(work.isStateful == !isCache)
    }
}

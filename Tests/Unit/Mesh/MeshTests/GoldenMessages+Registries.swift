// Golden values of a client's mirrors, of the probe of a registry, and of the proxies of Stapel commands.
import Images
import MeshProtocol
import RPC
import Stages

extension GoldenMessages {
    static var registries: [(String, any Message)] {
        guard let target = try? RegistryTarget("docker.io/a") else { return [] }
        let mirror = RegistryMirror(host: "m:1", basePath: "/b", repository: "p/a", security: .insecure)
        let mirrors = [target.reference.repository: [mirror]]
        var commands = StapelCommands(language: .bash, items: [])
        commands.proxies = ["no_proxy=a"]
        let order = ExecRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "", name: "", text: "", place: ""),
            digest: nil, work: .config, parent: StageContent(root: .scratch), sources: [:], isRemembered: false,
            origins: nil)
        var shipped = ShippedRequest(
            build: "b", order: order, contexts: [], layers: [], secrets: [], watcher: "w", partition: "ci")
        shipped.mirrors = mirrors
        let finding = RegistryFinding(host: "m:1", isMirror: true, failedStep: .tls, detail: "d", fix: "f")
        return [
            ("registry.order", shipped), ("registry.query", RegistryQuery(target, buildClass: "ci", mirrors: mirrors)),
            ("registry.answer", RegistryAnswer([finding])), ("registry.proxies", commands),
        ]
    }
}

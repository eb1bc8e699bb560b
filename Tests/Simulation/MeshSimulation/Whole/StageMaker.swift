// Makes stages on a host of a simulated mesh: on layers that are there with their right bytes.
import Digests
import Reports
import Stages

struct StageMaker: Sendable {
    let host: String
    let world: SimulatedWorld
    let disk: SimulatedDisk
    let layers: LayerFetcher

    /// - Parameter hints: by layer, who is said to have it.
    func make(_ order: ExecRequest, hints: [BlobDigest: [String]]) async throws -> StageResult {
        let start = world.clock.now
        world.say("\(host) runs \(order.title)")
        let contents =
            (order.work.needsNothingBelow ? [] : [order.parent]) + order.sources.sorted { $0.key < $1.key }.map(\.value)
        let below = contents.flatMap(\.layers).map(\.diffID)
        for layer in below {
            guard try await layers.bring(layer, hints: hints[layer] ?? []) else {
                throw LostSimulatedLayer(layer: layer)
            }
            world.require(disk.read(layer) == true, "\(order.title) stands on a layer that nobody verified")
        }
        // An instruction such as "200 ms of make" says how long it takes.
        let words = order.title.text.split(separator: " ")
        if words.dropFirst().first == "ms", let time = Int(words[0]) {
            try await world.clock.sleep(for: .milliseconds(time))
        } else {
            try await world.pass(longest: 1_500)
        }
        try Task.checkCancellation()
        try world.mayFail(world.faults.failingRuns, "run of \(order.title)")
        let layer = world.chance(15) ? nil : world.makeLayer(order)
        if let layer { try disk.add(layer.diffID) }
        if let digest = order.digest, order.isRemembered, let step = order.step(making: layer) {
            disk.remember(step, as: digest)
        }
        world.say("\(host) made \(order.title) with \(layer.map { "the layer \($0.diffID.short)" } ?? "no layer")")
        return StageResult(layer: layer, pulledFrom: nil, duration: start.duration(to: world.clock.now))
    }
}

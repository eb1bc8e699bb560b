// Starts an image again when its `tmp_dir` is out of reach or half-written (Stapel.md#tmp_dir).
import Digests
import Scheduling
import Stages

extension BuildMachine {
    /// Replans when a stage waits for a node that accepts no work while another one does.
    mutating func restartStrandedImages() -> [Effect] {
        for image in carryover.temporaries.images where phase == .building && isStranded(image) {
            let waiting = images[image].unpublishedRunsWithTemporaries.first { number, vertex in
                images[image].states[number].result == nil && !running.contains { $0.vertex == vertex }
            }
            guard waiting != nil, let host = carryover.temporaries.host(of: image) else { continue }
            return restart(
                image, "that node " + (carryover.arrivals[host.node] == nil ? "was lost" : "no longer accepts work"))
        }
        return []
    }

    /// A node removes the directory of a failed attempt, so the stage cannot be retried alone. Nil for other stages.
    mutating func restartImage(after job: Job, _ message: String, _ end: JobEnd) -> [Effect]? {
        switch end {
        case .retryable: break
        case .outOfMemory(let bytes):
            guard carryover.arrivals.values.contains(where: { $0.takesWork && $0.capacity.memory ?? 0 > bytes }) else {
                return nil
            }
        case .failed, .missed, .lacksCache, .stopped, .returned, .refused: return nil
        }
        guard phase == .building, case .run(let index) = vertices[job.vertex],
            carryover.temporaries.pinnedNode(of: images[index.image].stages[index.number].work, in: index.image) != nil
        else { return nil }
        return restart(index.image, "\(title(of: index)) failed there (\(message))")
    }

    /// Before a new round, which would otherwise replan once more for each stranded image, and would run an uncached
    /// stage a second time in the directory that it has changed.
    mutating func abandonUnusableTemporaries() {
        for image in carryover.temporaries.images {
            let runs = images[image].unpublishedRunsWithTemporaries
            let runsTwice = runs.contains { number, _ in
                images[image].stages[number].ignoresCache && images[image].states[number].result != nil
            }
            if runsTwice || !runs.isEmpty && isStranded(image) { abandonTemporaries(of: image) }
        }
    }

    private mutating func restart(_ image: Int, _ cause: String) -> [Effect] {
        let name = carryover.temporaries.host(of: image)?.name ?? ""
        let reason =
            "the tmp_dir of \(images[image].target.displayName) is on \(name.isEmpty ? "this host" : "node \(name)"), "
            + "and \(cause)"
        guard carryover.temporaries.abandonedNodes(of: image).count + 1 < Self.attemptsMax else {
            return fail("\(reason). The image was started \(Self.attemptsMax) times: see `weft mesh status`")
        }
        abandonTemporaries(of: image)
        carryover.addSpareRound()
        return planAgain(reason)
    }

    private mutating func abandonTemporaries(of image: Int) {
        carryover.temporaries.restart(image)
        for digest in images[image].states.compactMap(\.digest) { carryover.superseded[digest] = nil }
    }

    private func isStranded(_ image: Int) -> Bool {
        guard let node = carryover.temporaries.host(of: image)?.node, node != Self.ownNode else { return false }
        return carryover.arrivals[node]?.takesWork != true && carryover.arrivals.values.contains(where: \.takesWork)
    }
}

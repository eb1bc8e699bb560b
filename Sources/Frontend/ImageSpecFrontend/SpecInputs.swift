// What names an `imageSpec` stage: werf's inputs for its digest, and the exact ones for its record (Digests.md#imagespec).
import Digests
import GoCompat
package import Projects
package import Stages

extension ImageSpec {
    /// werf's words in werf's order (pkg/build/stage/image_spec.go). A list has no mark at its end.
    package var digestInputs: [DigestRuleInput] {
        let health = healthcheck.map {
            "&{[\($0.test.joined(separator: " "))] \($0.interval) \($0.timeout) \($0.startPeriod) \($0.retries)}"
        }
        let fields: KeyValuePairs<String, [String]> = [
            "author": [author],
            "clearHistory": [String(clearHistory)],
            "cmd": [(cmd ?? []).joined(separator: " ")],
            "entrypoint": [(entrypoint ?? []).joined(separator: " ")],
            "env": env.sortedPairs.flatMap { [$0.key, $0.value.text] },
            "expose": (expose ?? []).map(\.text).sortedByBytes,
            "healthcheck": [health ?? "<nil>"],
            "labels": labels.sortedPairs.flatMap { [$0.key, $0.value] },
            "stopSignal": [stopSignal?.text ?? ""],
            "user": [user],
            "volumes": volumes.sortedByBytes,
            "workingDir": [workingDir],
            "removeLabels": removeLabels.map(\.text).sortedByBytes,
            "removeVolumes": removeVolumes.sortedByBytes,
            "removeEnv": removeEnv.map(\.text).sortedByBytes,
            "keepEssentialWerfLabels": [String(keepEssentialWerfLabels)],
            "clearCmd": [String(clearCmd)],
            "clearEntrypoint": [String(clearEntrypoint)],
            "clearUser": [String(clearUser)],
            "clearWorkingDir": [String(clearWorkingDir)],
        ]
        let inputs = fields.map { DigestRuleInput($0.key, words: $0.value.map(DigestWord.text)) }
        guard !annotations.isEmpty else { return inputs }
        let members = annotations.sortedPairs.map { GoJSONString.quoted($0.key) + ":" + GoJSONString.quoted($0.value) }
        return inputs + [.labelled("manifestAnnotations", "{" + members.joined(separator: ",") + "}")]
    }
}

extension SpecPlan {
    /// The hash for the stage's record. Every list and text in it has its length in front, so no two specs share it.
    ///
    /// - Parameter below: stands for the inputs of the stage below.
    func inputs(below: String) -> BlobDigest {
        var lists: [[String]?] = spec.digestInputs.map(\.texts)
        lists += [spec.cmd, spec.entrypoint, spec.healthcheck?.test, ports]
        lists += [labels.sortedPairs.flatMap { [$0.key, $0.value] }, [below]]
        let text = lists.map { list in
            list.map { "\($0.count)[" + $0.map { "\($0.utf8.count):\($0)" }.joined() } ?? "-"
        }
        return BlobDigest(of: Array(text.joined().utf8))
    }

    /// Whether a stage with this spec's digest was built from this spec, and werf gives it the same meaning. werf's
    /// digest joins the words of commands, runs the lists of removals together, and leaves placeholders unexpanded.
    var isDeterminedByDigest: Bool {
        let isOneWord = { (list: [String]?) in
            list.map { $0.count == 1 && !$0[0].isEmpty && !$0[0].utf8.contains(UInt8(ascii: " ")) } ?? true
        }
        return isOneWord(spec.cmd) && isOneWord(spec.entrypoint) && spec.healthcheck == nil && ports != []
            && spec.removeLabels.isEmpty && spec.removeVolumes.isEmpty && spec.removeEnv.isEmpty
            && labels == spec.labels
    }
}

// Compares the anchors of Stapel images with the values that the tests of werf 3.17.2 assert, and with derived ones.
import Digests
import Images
import Projects
import Stages
import Testing

@testable import StapelStages

struct AnchorTests {
    private static let pinned = "registry.example.com/factory@sha256:" + String(repeating: "1", count: 64)

    private func anchor(_ image: StapelImage, latestID: String = "", checksums: [String] = []) -> AnchorInputs {
        var anchor = AnchorInputs(
            platform: Platform(os: "linux", architecture: "amd64"), isHostDefault: true, compression: nil)
        anchor.add(image, latestID: latestID, checksums: checksums) { "\($0) as \($1.rawValue)" }
        return anchor
    }

    /// Each of werf's tests sets one word. An image always has a base, so the words take its place here.
    @Test(arguments: [
        ("", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"),
        ("image-cache-version", "52a335b26821a21ae8a47eb3a36a1ab5f388dd44dd1ab369c0578c173d88a752"),
        ("from-cache-version", "e6bb62452421c2e2ca95e9c5c88abf9aa5ccef94073de4aa4c84ba442f5da449"),
        ("base-image-repo-id-or-none", "3d805b3dc9b36b26bb95a7723399b2767548d080e31af2148f69130f70a0b66f"),
        (pinned, "7148bcbd6a0899be6c6185bbc660dc857bcc9b55866c78189401dca5f9588a3e"),
        ("scratch", "5a9cb6b54ea56d52a69891af8c21afb73d3841611bbabb5d7c61312d81e6e041"),
    ])
    func `recorded inputs of from`(word: String, recorded: String) {
        let image = StapelImage(name: "app", base: word == "scratch" ? .scratch : .external(word), location: somewhere)
        #expect(anchor(image).inputs.last?.words == [.text("from:" + recorded)])
    }

    /// werf's tests are of the stage's own digest, which has the values too. An anchor has the same words without them.
    @Test func `recorded inputs of dependencies`() {
        func words(_ repo: String, _ tag: String, _ digest: String, _ variables: String...) -> [String] {
            let values: [(Dependency.ImportType, String?)] = [
                (.imageName, "\(repo):\(tag)"), (.imageRepo, repo), (.imageTag, nil),
                (.imageDigest, "sha256:" + digest),
            ]
            let imports = zip(values, variables).map { StapelDependency.Import(type: $0.0, targetEnv: $1) }
            var words = StapelDependency(image: "", position: .afterSetup, imports: imports).words(
                naming: "\(repo):\(tag)")
            for index in imports.indices.reversed() {
                if let value = values[index].1 {
                    words.insert(contentsOf: ["DependencyImportValue", value], at: 4 + 2 * index)
                }
            }
            return words
        }
        let old = "796e905d0cc975e718b3f8b3ea0199ea4d52668ecc12c4dbf85a136d-1638863657513"
        let new = "b7aebf280be3fbb7d207d3b659bfc1a49338441ea933c1eac5766a5f-1638863693022"
        let first = "6a86a39f70f4dac3df671119ffe66a1d76958e7504e72b1ee9f893a152ef772b"
        let two = words(
            "TWO_REPO", "bc6db8dde5c051349b85dbb8f858f4c80a519a17723d2c67dc9f890c-1643039584147",
            "0476c17a17b746284ea1622b4c97f8a9c986a1f1919ea3a9763cf06d8609b425", "TWO_NAME", "TWO_REPO", "TWO_TAG",
            "TWO_DIGEST")
        func head(_ tag: String, last: String = "IMAGE_ONE_TAG") -> [String] {
            words("ONE_REPO", tag, "", "IMAGE_ONE_NAME", "IMAGE_ONE_REPO", last)
        }
        func tail(_ tag: String, _ digest: String) -> [String] {
            two + words("ONE_REPO", tag, digest, "ONE_NAME", "ONE_REPO", "ONE_TAG", "ONE_DIGEST")
        }
        let repeated = tail(old, "87f5ff85f0ff92c6185e6267a2039eff406337a5726c6b668831cdf1262b76e8")
        let third = words("THREE_REPO", "custom-tag", "", "THREE_IMAGE_NAME")
        let renewed = tail(new, "4d0e8f47643342b529b426aebcaac5c67d4744ee2ba54f967433e6b6fc075312")
        let renamed = head(old, last: "IMAGE_ONE_TAG_VARIABLE")
        #expect(
            JoinedHash.sha256(head(old) + repeated + repeated)
                == "04995678dbe5a2b4daf0d78717748bb2c58bb1659b731b957cf5cdecd25660e0")
        #expect(
            JoinedHash.sha256(head(old) + tail(old, first) + third)
                == "2288363bdc19cd92d626e9e164407b504123adfa4fd3eba0cc5b1d75d4759fc6")
        #expect(
            JoinedHash.sha256(head(new) + renewed) == "e32cc1f02aa6777edce08ee5a45a7f57ba70c629c5607df70e2f2b7d70a862e3"
        )
        #expect(
            JoinedHash.sha256(renamed + tail(old, first))
                == "c4cdc68750c0d53520f12b473e84f851ea09391d6541c9bc8a905722730297ce")
    }

    /// These values follow werf's source. None of werf's tests has them.
    @Test func `derived anchors of an image with git and of one on top`() {
        var app = StapelImage(name: "app", base: .external("alpine:3.21"), location: somewhere)
        app.git = [GitMapping(files: FileMapping(add: "/file", to: "/file"), location: somewhere)]
        app.scripts[.install] = StageScript(commands: ["make"], location: somewhere)
        let tree = JoinedHash.sha256(["file\0ce013625030ba8dba906f756967f9e9ca394464a0100644"])
        let digest = anchor(app, checksums: [tree]).digest
        #expect(digest.hex == "d133bc6962cc581c3ec9eccafde67f8e3d6018a392dbda5907f88207")
        var top = anchor(StapelImage(name: "top", base: .image("app"), location: somewhere))
        top.add(image: "app", anchor: digest)
        #expect(top.digest.hex == "ebba5fd53c5a3e4099446adb8c7fee15c5897d776fd72d27fda45519")
    }

    @Test func `the values of dependencies are links`() {
        var image = StapelImage(name: "app", base: .scratch, location: somewhere)
        image.dependencies = [
            StapelDependency(image: "lib", position: .afterSetup, imports: [.init(type: .imageTag, targetEnv: "TAG")])
        ]
        let hash = JoinedHash.sha256([
            "Dependency", "lib", "DependencyImport", JoinedHash.sha256(["Type", "ImageTag", "TargetEnv", "TAG"]),
        ])
        let words = anchor(image).inputs.flatMap(\.words)
        #expect(words[2] == .text("dependencyValue:lib:ImageTag::TAG:lib as ImageTag"))
        #expect(words.last == .text("dependenciesAfterSetup:" + hash))
    }
}

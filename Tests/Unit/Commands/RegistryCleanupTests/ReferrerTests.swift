// Which referrers go with a deleted image.
import Digests
import Images
import Testing

@testable import RegistryCleanup

@Suite struct `A referrer of a deleted image` {
    private let image = SampleRepo.digest("image")

    @Test(arguments: ["nothing", "keep list", "tag in use", "digest in use", "foreign tag", "index", "other subject"])
    func `goes with its own referrers unless it is needed`(need: String) throws {
        var repo = try SampleRepo()
        let tag = repo.tag(Referrer.tag(of: image) + ".sbom")
        let (sbom, signature) = (SampleRepo.digest(tag), SampleRepo.digest("signature"))
        switch need {
        case "keep list": repo.policy.keepList = [tag]
        case "tag in use": repo.policy.inUse.insert(try ImageReference("\(repo.primary):\(tag)"), user: "pod/web")
        case "digest in use": repo.policy.inUse.insert(try ImageReference("\(repo.primary)@\(sbom)"), user: "pod/web")
        case "foreign tag": repo.tag("audit", like: tag)
        case "index": _ = repo.index(of: [tag])
        case "other subject": repo.tag(Referrer.tag(of: SampleRepo.digest("other")) + ".sbom", like: tag)
        default: break
        }
        let graph = ReferrerGraph(
            repository: repo.primary, images: [image], subjects: [sbom: [image], signature: [sbom]])
        let deleted = graph.deletions(in: repo.inventory.primary, repo.policy).map(\.digest)
        #expect(Set(deleted) == (need == "nothing" ? [sbom, signature] : []))
    }

    @Test func `is not every tag with the image's digest in its name`() throws {
        var repo = try SampleRepo()
        let name = Referrer.tag(of: image)
        func subject(_ tag: String) -> BlobDigest? { ReferrerGraph.subject(of: tag, in: repo.inventory.primary) }
        #expect(subject(repo.tag(name + ".att")) == image)
        #expect(subject(repo.tag(name + ".backup")) == nil)
        #expect(subject(repo.tag(name)) == nil)
        repo.inventory[repo.primary].indexes = [SampleRepo.digest(name): [], image: []]
        #expect(subject(name) == image)
        #expect(subject(repo.tag(name, like: "image")) == nil)
    }
}

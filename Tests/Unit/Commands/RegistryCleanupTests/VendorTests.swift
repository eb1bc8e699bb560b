// Detecting a registry's vendor, the address that its credentials go to, and AWS signatures; no request is sent.
import HTTPClient
import HTTPTypes
import Images
import Registry
import Testing

@testable import RegistryCleanup

@Suite struct `Registry vendors` {
    @Test(arguments: [
        ("123456789012.dkr.ecr.eu-west-1.amazonaws.com/shop", RegistryVendor.ecr), ("acme.azurecr.io/shop", .acr),
        ("acme/shop", .dockerhub), ("index.docker.io/acme/shop", .dockerhub), ("eu.gcr.io/acme/shop", .gcr),
        ("europe-docker.pkg.dev/acme/r/shop", .gcr), ("ghcr.io/acme/shop", .github), ("ghcr.io:443/acme/shop", .github),
        ("registry.gitlab.com/acme/shop", .gitlab), ("harbor.example.com/acme/shop", .harbor),
        ("quay.io/acme/shop", .quay), ("localhost:5000/shop", .default), ("ghcr.io.example.com/acme/shop", .default),
        ("123456789012.dkr.ecr.x.amazonaws.com.example.com/shop", .default),
    ])
    func `are detected by host`(repo: String, vendor: RegistryVendor) throws {
        #expect(RegistryVendor(detectedFrom: try RepositoryName(repo)) == vendor)
    }

    @Test func `of ECR have the API of their region`() {
        #expect(
            ECRHost("123456789012.dkr.ecr.cn-north-1.amazonaws.com.cn")?.api
                == "https://api.ecr.cn-north-1.amazonaws.com.cn")
        #expect(
            ECRHost("123456789012.dkr.ecr-fips.us-east-1.amazonaws.com")?.api
                == "https://ecr-fips.us-east-1.amazonaws.com")
    }

    @Test(arguments: ["http://api.invalid", "https://user:secret@api.invalid", "https://api.invalid/?a", "api.invalid"])
    func `get no credentials at`(address: String) {
        #expect(APIAddress(address) == nil)
    }

    @Test func `do not get a token that is for another API`() {
        var options = VendorOptions(flag: "--repo")
        options.containerRegistry = "github"
        options.githubToken = "token"
        #expect(options.forOtherHosts.githubToken == "token" && options.forOtherHosts.containerRegistry == nil)
        options.apiURL = "https://api.invalid"
        #expect(options.forOtherHosts.isEmpty)
    }

    /// `post-vanilla` of AWS's test suite for Signature Version 4.
    @Test func `sign as AWS does`() {
        let credentials = AWSCredentials(
            keyID: "AKIDEXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", sessionToken: nil)
        let headers = AWSSigner(credentials: credentials, region: "us-east-1", service: "service")
            .post(host: "example.amazonaws.com", path: "/", [:], [], at: 1_440_938_160_000)
        #expect(
            headers[.authorization]
                == "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, "
                + "SignedHeaders=host;x-amz-date, "
                + "Signature=5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b")
    }
}

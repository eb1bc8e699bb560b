// Results of steps are taken on their maker's word only: who signs what, and what is believed of it when.
import Digests
import PKI
import Stages
import TestSupport
import Testing

@testable import RemoteExecution

@Suite(.tags(.io)) struct `A result of a step` {
    static let step = StepRecord(
        layer: LayerID(diffID: BlobDigest(of: [1]), byteCount: 9), on: .chain(BlobDigest(of: [2])),
        reading: [nil, BlobDigest(of: [3])])
    static let digest = StageDigest(of: ["step"])
    private static let day = MeshAuthority.day

    private let makers: Makers
    private let maker: StepVerdicts.Signer
    private let taker: StepVerdicts

    init() throws {
        makers = try Makers()
        maker = try makers.signer("maker")
        taker = try makers.verdicts(makers.signer("taker"))
    }

    private func made(by signer: StepVerdicts.Signer, of step: StepRecord = step) -> StepRecord {
        step.signed(makers.verdicts(signer).statement(of: step, as: Self.digest, for: "ci"))
    }

    private func refusal(
        of stated: StepRecord, as digest: StageDigest = digest, for classes: [String]? = ["ci"]
    ) -> String? {
        taker.refusal(of: stated, as: digest, for: classes, from: "giver")
    }

    @Test func `is believed by nodes and clients of the mesh, for its class and those that trust it`() {
        let stated = made(by: maker)
        #expect(stated.statement != nil)
        #expect(refusal(of: stated) == nil)
        #expect(refusal(of: stated, for: ["release", "ci"]) == nil)
        #expect(refusal(of: stated, for: nil) == nil)
        #expect(makers.verdicts(nil).refusal(of: stated, as: Self.digest, from: "giver") == nil)
        #expect(makers.verdicts(nil).statement(of: Self.step, as: Self.digest, for: "ci") == nil)
        #expect(taker.refusedCount == 0)
    }

    @Test func `is signed in these words`() {
        let text = StepSignature.text(
            of: Self.step, as: Self.digest, partition: "ci", maker: "n1", madeAt: 1_900_000_000)
        #expect(
            String(decoding: text, as: UTF8.self) == """
                weft-step-result 1
                step \(Self.digest.hex)
                class 2 ci
                maker 2 n1
                made 1900000000
                layer \(BlobDigest(of: [1])) 9
                on \(BlobDigest(of: [2]))
                reads none
                reads \(BlobDigest(of: [3]))
                """)
    }

    @Test func `is that of its step and class only`() {
        let stated = made(by: maker)
        #expect(refusal(of: stated, as: StageDigest(of: ["other"])) == "the signature of `maker` does not match it")
        #expect(refusal(of: stated, for: ["release"]) == "it was built for class `ci`")
        let renamed = stated.changed(partition: "release")
        #expect(refusal(of: renamed, for: ["release"])?.contains("does not match it") == true)
        let (layer, sources) = (Self.step.layer, Self.step.sources)
        for other in [
            StepRecord(layer: nil, on: Self.step.base, reading: sources),
            StepRecord(
                layer: LayerID(diffID: BlobDigest(of: [1]), byteCount: 8), on: Self.step.base, reading: sources),
            StepRecord(layer: layer, on: .anything, reading: sources),
            StepRecord(layer: layer, on: .chain(nil), reading: sources),
            StepRecord(layer: layer, on: Self.step.base, reading: sources.reversed()),
            StepRecord(layer: layer, on: Self.step.base),
        ] {
            #expect(refusal(of: other.signed(stated.statement))?.contains("does not match it") == true)
            #expect(refusal(of: made(by: maker, of: other)) == nil)
        }
    }

    @Test func `is nobody's without the whole of a statement`() throws {
        let stated = made(by: maker)
        let statement = try #require(stated.statement)
        #expect(refusal(of: Self.step) == "it is not signed")
        for count in [0, 1, 32, 63] {
            let cut = Array(statement.signature.prefix(count))
            #expect(refusal(of: stated.changed(signature: cut))?.contains("does not match it") == true)
        }
        #expect(refusal(of: stated.changed(signature: statement.signature + [0])) != nil)
        for count in [0, 1, 100, statement.certificate.count - 1] {
            let cut = Array(statement.certificate.prefix(count))
            #expect(refusal(of: stated.changed(certificate: cut))?.contains("not issued by the mesh CA") == true)
        }
        var changed = statement.certificate
        changed[changed.count / 2] ^= 1
        #expect(refusal(of: stated.changed(certificate: changed)) != nil)
        #expect(refusal(of: stated.changed(certificate: [UInt8](repeating: 0x30, count: 1 << 20))) != nil)
        #expect(refusal(of: stated.changed(certificate: try makers.signer("other").certificate)) != nil)
        #expect(refusal(of: stated.changed(madeAt: statement.madeAt + 1)) != nil)
        #expect(refusal(of: stated) == nil)
    }

    @Test func `is not believed of a stranger or a client`() throws {
        let strangers = try Makers()
        let stranger = strangers.verdicts(try strangers.signer("maker"))
        let stated = Self.step.signed(stranger.statement(of: Self.step, as: Self.digest, for: "ci"))
        #expect(refusal(of: stated) == "the signer's certificate was not issued by the mesh CA")
        #expect(refusal(of: made(by: try makers.signer("ann", role: .client))) == "the signer `ann` is not a node")
    }

    @Test func `falls with its maker, and with the certificate that it was signed with`() throws {
        let stated = made(by: maker)
        let newer = try makers.signer("maker")
        let renewed = makers.verdicts(maker)
        renewed.replace(by: newer)
        let later = Self.step.signed(renewed.statement(of: Self.step, as: Self.digest, for: "ci"))
        #expect(later.statement?.certificate == newer.certificate)
        #expect(refusal(of: stated) == nil)
        #expect(taker.stillBelieves(stated))
        try makers.deny("serial \(CertifiedPeer(der: maker.certificate).serial) lost\n")
        #expect(refusal(of: stated) == "`maker` is revoked: lost")
        #expect(!taker.stillBelieves(stated))
        #expect(refusal(of: later) == nil)
        try makers.deny("name maker broken into\n")
        #expect(refusal(of: later) == "`maker` is revoked: broken into")
        #expect(refusal(of: made(by: try makers.signer("other"))) == nil)
        try makers.deny("")
        #expect(refusal(of: stated) == nil)
    }

    @Test func `outlives its maker's certificate, and is not made before or after it`() throws {
        let stated = made(by: maker)
        makers.pass(31 * Self.day)
        #expect(refusal(of: stated) == nil)
        let expired = made(by: maker)
        #expect(refusal(of: expired) == "the certificate of `maker` was not valid at build time")
        let signer = try makers.signer("maker")
        func fresh(ahead seconds: Int64) -> StepRecord {
            let maker = makers.verdicts(signer, ahead: seconds)
            return Self.step.signed(maker.statement(of: Self.step, as: Self.digest, for: "ci"))
        }
        #expect(refusal(of: fresh(ahead: -2 * Self.day))?.contains("was not valid") == true)
        #expect(refusal(of: fresh(ahead: 31 * Self.day))?.contains("was not valid") == true)
        // A clock that is wrong is no lie.
        #expect(refusal(of: fresh(ahead: Self.day)) == nil)
        for time in [Int64.min, 0, .max] { #expect(refusal(of: stated.changed(madeAt: time)) != nil) }
    }

    @Test func `that is refused is counted, and logged once for a node`() {
        for giver in ["a", "b", "a", "a"] {
            #expect(taker.refusal(of: Self.step, as: Self.digest, from: giver) != nil)
        }
        #expect(taker.refusedCount == 4)
        #expect(makers.log.lines == ["a: it is not signed", "b: it is not signed"])
    }

    @Test func `is signed with the key of the certificate`() throws {
        #expect(StepVerdicts.Signer(key: NodeKey(), certificate: maker.certificate) == nil)
        #expect(StepVerdicts.Signer(key: NodeKey(), certificate: []) == nil)
    }
}

extension StepRecord {
    fileprivate func changed(
        certificate: [UInt8]? = nil, partition: String? = nil, madeAt: Int64? = nil, signature: [UInt8]? = nil
    ) -> StepRecord {
        signed(
            statement.map {
                StepSignature(
                    certificate: certificate ?? $0.certificate, partition: partition ?? $0.partition,
                    madeAt: madeAt ?? $0.madeAt, signature: signature ?? $0.signature)
            })
    }
}

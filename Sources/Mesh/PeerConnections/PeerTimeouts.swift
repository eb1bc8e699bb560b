// How long a peer may take over an answer: others have the same, and are asked then.
package import Transport

package enum PeerTimeouts {
    /// From the first packet to the peer's hello.
    static let connectTimeMax = Duration.seconds(5)
    /// For a small answer, from the question to its end.
    package static let questionTimeMax = Duration.seconds(15)
    /// For what a peer's registry says: it may have to compress a layer first.
    package static let registryTimeMax = Duration.seconds(60)
    /// For blobs and files. Sixty streams of a slow link of 20 Mbit/s are as fast.
    package static let bytes = AnswerPace(headTimeMax: .seconds(30), bytesPerSecondMin: 32 << 10)
    /// Bytes a second that a holder hashes, at least: so long it may take to say what the parts of a blob are.
    package static let hashedBytesPerSecondMin: Int64 = 16 << 20
}

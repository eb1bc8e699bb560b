// The readers of strangers' bytes, each as one check that any bytes have to pass: fuzzed by Tests/Fuzzing/run, and run
// on its saved inputs as plain tests.

package enum FuzzTarget: String, CaseIterable, Sendable {
    case calls, challenge, control, credentials, dockerfile, etcd, expansion, files, filesync, git, gossip, http2,
        ignore
    case layer, link, locks, manifest, message, mirrors, oidc, project, registry, template, tls

    /// Returns when the reader took the bytes, or refused them as it should.
    package func check(_ bytes: [UInt8]) throws(BrokenProperty) {
        switch self {
        case .calls: try checkCalls(bytes)
        case .challenge: try checkChallenge(bytes)
        case .control: try checkControl(bytes)
        case .credentials: try checkCredentials(bytes)
        case .dockerfile: try checkDockerfile(bytes)
        case .etcd: try checkEtcd(bytes)
        case .expansion: try checkExpansion(bytes)
        case .files: try checkFiles(bytes)
        case .filesync: try checkFileSync(bytes)
        case .git: try checkGit(bytes)
        case .gossip: try checkGossip(bytes)
        case .http2: try checkHTTP2(bytes)
        case .ignore: try checkIgnorePatterns(bytes)
        case .layer: try checkLayer(bytes)
        case .link: try checkLinkHeader(bytes)
        case .locks: try checkLocks(bytes)
        case .manifest: try checkManifest(bytes)
        case .message: try checkMessage(bytes)
        case .mirrors: try checkMirrors(bytes)
        case .oidc: try checkOIDC(bytes)
        case .project: try checkProject(bytes)
        case .registry: try checkRegistry(bytes)
        case .template: try checkTemplate(bytes)
        case .tls: try checkTLS(bytes)
        }
    }
}

/// Something that should hold for all bytes, and doesn't for these.
package struct BrokenProperty: Error, CustomStringConvertible {
    package let description: String
}

func require(_ holds: Bool, _ sentence: @autoclosure () -> String) throws(BrokenProperty) {
    guard holds else { throw BrokenProperty(description: sentence()) }
}

/// Pieces of an input: the length of each is in its first two bytes (big-endian); the last takes what is left.
struct InputPieces: Sequence, IteratorProtocol {
    private var rest: ArraySlice<UInt8>

    init(_ bytes: some Sequence<UInt8>) { rest = ArraySlice(bytes) }

    mutating func next() -> [UInt8]? {
        guard let high = rest.popFirst(), let low = rest.popFirst() else { return nil }
        let piece = rest.prefix(Int(high) << 8 | Int(low))
        rest = rest.dropFirst(piece.count)
        return Array(piece)
    }
}

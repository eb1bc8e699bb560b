// The packets in which a BuildKit client lists a directory, each one a piece of the input.
import BuildKitSession
import FileTrees
import GRPC

func checkFileSync(_ bytes: [UInt8]) throws(BrokenProperty) {
    var list = FileList()
    for piece in InputPieces(bytes) {
        guard let packet = Packet(piece[...]) else { continue }
        try require(Packet(packet.encoded[...]) == packet, "a packet changed when it was written and read")
        if let stat = packet.stat { try? list.add(stat) }
    }
    let tree = ListedTree(list.nodes)
    try require(Set(list.nodes.map(\.path)).count == list.nodes.count, "a path was accepted twice")
    try require(tree.nodes(matching: AllPaths()).count == list.nodes.count, "a walk misses an entry")
    for node in list.nodes {
        let names = node.path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        let isClean = names.allSatisfy { !["", ".", ".."].contains(String(decoding: $0, as: UTF8.self)) }
        try require(isClean && !node.path.contains(0), "\(node.path) was accepted as a path")
        try require(tree.node(at: node.path) == node, "\(node.path) is not found")
        if let slash = node.path.lastIndex(of: UInt8(ascii: "/")) {
            try require(tree.node(at: Array(node.path[..<slash]))?.kind == .directory, "\(node.path) has no directory")
        }
        if case .file(let id) = node.kind {
            try require(list.nodes[id].kind == node.kind, "\(node.path) has the bytes of what is no file")
        }
    }
}

// Tells from the head of an answer whether a file is still the one that was downloaded (RFC 9110, 8.8).

import Digests
import HTTPClient
import HTTPMessages
import HTTPTypes

package struct DownloadValidator: Hashable, Sendable {
    /// A strong ETag, or empty.
    package let tag: String
    /// A hash of what must be the same in a later answer.
    package let stamp: String

    package init(tag: String, stamp: String) { (self.tag, self.stamp) = (tag, stamp) }

    /// Nil for a file that must not be kept, has no validator, or may change again within the second of its date. Many
    /// servers make their ETags of that second, too.
    init?(of answer: Answer) {
        let (modified, sent) = (
            answer.header("Last-Modified").flatMap(HTTPDate.seconds), answer.header("Date").flatMap(HTTPDate.seconds)
        )
        if let modified, let sent, sent <= modified { return nil }
        let tag = answer.header("ETag").flatMap { $0.hasPrefix("W/") ? nil : $0 } ?? ""
        guard !tag.isEmpty || modified != nil && sent != nil,
            !answer.values("Cache-Control").contains(where: { $0.lowercased().contains("no-store") })
        else { return nil }
        self.init(tag: tag, stamp: Self.stamp(of: answer, hasTag: !tag.isEmpty))
    }

    /// A redirect may lead to another file with the same validator. With an ETag the query does not count, because object
    /// stores sign each redirect anew.
    private static func stamp(of answer: Answer, hasTag: Bool) -> String {
        let fields = ["Last-Modified", "Content-Length", "ETag"].map { answer.header($0) ?? "" }
        return JoinedHash.sha256([answer.address.description] + (hasTag ? [] : [answer.address.target] + fields))
    }

    /// A date is compared here and not sent as If-Modified-Since, which would miss a file that an older one has replaced.
    func probe(for request: Request) -> Request {
        var probe = request
        if tag.isEmpty { probe.method = .head } else { probe.headers[.ifNoneMatch] = tag }
        return probe
    }

    /// `answer` is that of a `probe`.
    func isConfirmed(by answer: Answer) -> Bool {
        answer.status == (tag.isEmpty ? 200 : 304) && stamp == Self.stamp(of: answer, hasTag: !tag.isEmpty)
    }
}

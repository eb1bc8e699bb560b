// Tells from the head of an answer whether a file is still the one that was downloaded (RFC 9110, 8.8).

import Digests
import HTTPClient
import HTTPMessages
import HTTPTypes

/// Only a strong ETag counts. A date proves nothing: reproducible archives give all versions of a file the same one.
package struct DownloadValidator: Hashable, Sendable {
    /// January 2, 1980. Tools that erase times use 1970 or, as zip must, the first day of 1980.
    private static let erasedDateMax: Int64 = 315_619_200

    package let tag: String
    /// A hash of what must be the same in a later answer.
    package let stamp: String

    package init(tag: String, stamp: String) {
        self.tag = tag
        self.stamp = stamp
    }

    /// Nil for a file that must not be kept or has no strong ETag. nginx and Apache make their ETags of the date and the
    /// length, so it is also nil if the date was erased, or if the file may change again within the date's second.
    init?(of answer: Answer) {
        if let modified = answer.header("Last-Modified").flatMap(HTTPDate.seconds) {
            let sent = answer.header("Date").flatMap(HTTPDate.seconds) ?? .max
            guard modified > Self.erasedDateMax, modified < sent else { return nil }
        }
        guard let tag = answer.header("ETag"), !tag.isEmpty, !tag.hasPrefix("W/"),
            !answer.values("Cache-Control").contains(where: { $0.lowercased().contains("no-store") })
        else { return nil }
        self.init(tag: tag, stamp: Self.stamp(of: answer))
    }

    /// A redirect may lead to another file with the same ETag. The query does not count, because object stores sign each
    /// redirect anew.
    private static func stamp(of answer: Answer) -> String { JoinedHash.sha256([answer.address.description]) }

    /// `answer` is that of a request with the tag as If-None-Match.
    func isConfirmed(by answer: Answer) -> Bool { answer.status == 304 && stamp == Self.stamp(of: answer) }
}

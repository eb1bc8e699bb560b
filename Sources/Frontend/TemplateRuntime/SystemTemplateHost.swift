// The clock, randomness and resolver of this host, for templates.
import Glibc
import Linux
package import Templates

// Safety: the list of getaddrinfo is read and freed within one call.

package struct SystemTemplateHost: TemplateHost {
    package init() {}

    package var crypto: any TemplateCrypto { SystemCrypto() }

    package var now: TemplateTime {
        let time = FileTime.present
        return TemplateTime(seconds: Int(time.seconds), nanosecond: Int(time.nanoseconds))
    }

    package func random() -> UInt64 { UInt64.random(in: .min ... .max) }

    package func addresses(of name: String) throws(FunctionFailure) -> [String] {
        guard !name.isEmpty, !name.utf8.contains(0) else {
            throw FunctionFailure("\(name.debugDescription) is not a host name.")
        }
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let code = unsafe getaddrinfo(name, nil, &hints, &list)
        guard code == 0 else {
            throw FunctionFailure(
                "cannot resolve \(name.debugDescription): \(unsafe String(cString: gai_strerror(code))).")
        }
        defer { unsafe freeaddrinfo(list) }
        var addresses: [String] = []
        var next = unsafe list
        while let entry = unsafe next?.pointee {
            var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
            if unsafe getnameinfo(entry.ai_addr, entry.ai_addrlen, &text, socklen_t(NI_MAXHOST), nil, 0, NI_NUMERICHOST)
                == 0
            {
                addresses.append(String(terminated: text))
            }
            unsafe next = entry.ai_next
        }
        return addresses
    }
}

extension String {
    /// The C string at the start of `buffer`.
    init(terminated buffer: [CChar]) {
        self.init(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}

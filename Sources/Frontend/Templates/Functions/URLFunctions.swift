// Defines the template functions `urlParse` and `urlJoin`.

enum URLFunctions {
    static func addURLs(_ table: inout [String: TemplateFunction]) {
        table.add("urlParse", 1) { (call) throws(FunctionFailure) in
            let text = try call.string(0)
            try call.budget.spend(bytes: text.utf8.count)
            let url = try URLParts(text)
            return .map(of: [
                "scheme": .string(url.scheme), "userinfo": .string(url.userInfo), "host": .string(url.host),
                "hostname": .string(url.hostName), "path": .string(url.path), "query": .string(url.query),
                "opaque": .string(url.opaque), "fragment": .string(url.fragment),
            ])
        }
        table.add("urlJoin", 1) { (call) throws(FunctionFailure) in
            let map = try call.map(0)
            func part(_ name: String) throws(FunctionFailure) -> String {
                guard let value = map.entries[name] else { return "" }
                guard case .string(let text) = value else {
                    throw FunctionFailure("`\(name)` must be a string, not \(value.typeName).")
                }
                try call.budget.spend(bytes: text.utf8.count)
                return text
            }
            var url = URLParts()
            url.scheme = try part("scheme")
            url.userInfo = try URLParts.userInfo(Array(try part("userinfo").utf8)[...])
            url.host = try part("host")
            url.path = try part("path")
            url.query = try part("query")
            url.opaque = try part("opaque")
            url.fragment = try part("fragment")
            return try call.made(url.text)
        }
    }
}

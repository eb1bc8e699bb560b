// Defines the template functions for base64, base32 and JSON.
import GoCompat

enum EncodingFunctions {
    static func addEncodings(_ table: inout [String: TemplateFunction]) {
        table.add("b64enc", 1) { (call) throws(FunctionFailure) in
            let bytes = try call.bytes(0)
            try call.budget.spend(bytes: bytes.count / 3 * 4 + 4)
            return .string(Base64.encode(bytes))
        }
        table.add("b64dec", 1) { (call) throws(FunctionFailure) in
            guard let bytes = Base64.decode(lines: try call.string(0)) else {
                throw FunctionFailure("the input is not valid base64.")
            }
            return try call.made(String(decoding: bytes, as: UTF8.self))
        }
        table.add("b32enc", 1) { (call) throws(FunctionFailure) in
            let bytes = try call.bytes(0)
            try call.budget.spend(bytes: bytes.count / 5 * 8 + 8)
            return .string(Base32.encode(bytes))
        }
        table.add("b32dec", 1) { (call) throws(FunctionFailure) in
            guard let bytes = Base32.decode(try call.string(0)) else {
                throw FunctionFailure("the input is not valid base32.")
            }
            return try call.made(String(decoding: bytes, as: UTF8.self))
        }
        for name in ["toJson", "mustToJson"] {
            table.add(name, 1) { (call) throws(FunctionFailure) in
                .string(try JSONWriter.write(call.arguments[0], call.budget, escapesMarkup: true))
            }
        }
        for name in ["toRawJson", "mustToRawJson"] {
            table.add(name, 1) { (call) throws(FunctionFailure) in
                .string(try JSONWriter.write(call.arguments[0], call.budget, escapesMarkup: false))
            }
        }
        for name in ["toPrettyJson", "mustToPrettyJson"] {
            table.add(name, 1) { (call) throws(FunctionFailure) in
                .string(try JSONWriter.write(call.arguments[0], call.budget, escapesMarkup: true, indentation: 2))
            }
        }
        // Other than sprig's, which gives nil for a text that is no JSON, and so hides it.
        for name in ["fromJson", "mustFromJson"] {
            table.add(name, 1) { (call) throws(FunctionFailure) in
                try JSONReader.read(try call.string(0), call.budget)
            }
        }
    }
}

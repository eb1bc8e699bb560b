// The values of `--secret` and `--ssh`. Errors quote no value of a secret's field: it may be the secret, by mistake.
import CommandSupport
import Dockerfiles
import GoCompat
import Projects
import Stages

enum CredentialFlags {
    private static let secretForms = "write id=ID, id=ID,src=FILE or id=ID,env=VARIABLE"

    /// Sorted by id; of equal ids the last counts.
    static func secrets(_ texts: [String], on host: CallerHost) throws -> [Secret] {
        let byID = Dictionary(try texts.map { try secret($0, on: host) }.map { ($0.id, $0) }) { $1 }
        return byID.values.sorted { $0.id < $1.id }
    }

    private static func secret(_ text: String, on host: CallerHost) throws -> Secret {
        guard let written = DockerValues.fields(text) else {
            throw UsageError("--secret has a misplaced quote: put quotes around a whole field, as in \"src=a,b\"")
        }
        var fields: [String: String] = [:]
        for (key, value) in written {
            guard let value else { throw UsageError("--secret has a field without `=`: \(secretForms)") }
            guard ["id", "type", "src", "source", "env"].contains(key) else {
                throw UsageError("--secret has the unknown field \"\(key)\": \(secretForms)")
            }
            fields[key == "source" ? "src" : key] = value.isEmpty ? nil : value
        }
        guard let id = fields["id"] else { throw UsageError("--secret has no id: \(secretForms)") }
        guard [nil, "file", "env"].contains(fields["type"]) else {
            throw UsageError("--secret id=\(id): type must be file or env")
        }
        // As in buildx, `env` goes before `src`, and a type matters only to say that `src` is a variable.
        if let name = fields["env"] ?? (fields["type"] == "env" ? fields["src"] : nil) {
            return Secret(id: id, source: .environment(name))
        }
        if fields["src"] == nil, host.environment[id] != nil { return Secret(id: id, source: .environment(id)) }
        return Secret(id: id, source: .file(host.absolute(fields["src"] ?? id)))
    }

    static func ssh(_ texts: [String], on host: CallerHost) throws -> [SSHSource] {
        var sources: [SSHSource] = []
        for text in texts {
            let (name, list) = goCut(text, at: "=")
            let id = name.isEmpty ? SSHSource.defaultID : name
            // `default=$SSH_AUTH_SOCK` with an empty variable is `default` in BuildKit.
            let paths =
                list.flatMap { $0.isEmpty ? nil : $0.split(separator: ",", omittingEmptySubsequences: false) } ?? []
            guard !id.contains("/"), !id.contains(","), !paths.contains("") else {
                throw UsageError("--ssh=\(text): must be default, ID=SOCKET or ID=KEY[,KEY]")
            }
            guard !sources.contains(where: { $0.id == id }) else {
                throw UsageError("--ssh names \(id) twice: give all its keys at once, as in \(id)=KEY,KEY")
            }
            sources.append(SSHSource(id: id, paths: paths.map { host.absolute(String($0)) }))
        }
        return sources
    }
}

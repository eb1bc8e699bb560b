// Questions to voters and their answers as fields.
import Digests
package import RPC

extension LedgerQuery: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, repo)
        fields.text(2, buildClass)
        fields.text(3, epoch)
        fields.message(4, question)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let repo = try fields.text(1, "repo", max: LedgerLimits.repoBytesMax)
        let buildClass = try fields.text(2, "class", max: ClaimKey.classBytesMax)
        let epoch = try fields.text(3, "epoch", max: LedgerLimits.wordBytesMax)
        self.init(try fields.message(4, "question"), repo: repo, buildClass: buildClass, epoch: epoch)
    }
}

extension LedgerQuery.Question: Message {
    package func write(to fields: inout FieldWriter) {
        switch self {
        case .voters: fields.group(1) { _ in }
        case .publications(let digest): fields.group(2) { $0.digest(1, digest) }
        case .propose(let record, let version):
            fields.group(3) { fields in
                fields.message(1, record)
                fields.count(2, version)
            }
        case .mark(let id, let manifest, let state, let unlessTagged):
            fields.group(4) { fields in
                fields.message(1, id)
                fields.digest(2, manifest)
                fields.count(3, state.rawValue)
                fields.flag(4, unlessTagged)
            }
        case .initialise: fields.group(5) { _ in }
        case .page(let place): fields.group(6) { $0.message(1, place) }
        case .repos: fields.group(7) { _ in }
        case .epoch: fields.group(8) { _ in }
        case .status: fields.group(9) { _ in }
        case .admit(let url): fields.group(10) { $0.text(1, url) }
        case .dismiss(let member): fields.group(11) { $0.number(1, member) }
        case .join(let order): fields.message(12, order)
        case .restore(let records): fields.group(13) { $0.messages(1, records) }
        case .succeed(let keys): fields.group(14) { $0.texts(1, keys) }
        case .keys: fields.group(15) { _ in }
        case .forget(let stages): fields.group(16) { $0.messages(1, stages) }
        case .documents(let stages): fields.group(17) { $0.messages(1, stages) }
        case .keepConfigs(let stages): fields.group(18) { $0.messages(1, stages) }
        }
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        switch try fields.caseTag() {
        case 1: self = try fields.group(1, "voters") { _ in .voters }
        case 2:
            self = try fields.group(2, "publications") { fields throws(MessageError) in
                .publications(try fields.stageDigest(1, "digest"))
            }
        case 3:
            self = try fields.group(3, "propose") { fields throws(MessageError) in
                .propose(try fields.message(1, "record"), version: try fields.count(2, "version"))
            }
        case 4:
            self = try fields.group(4, "mark") { fields throws(MessageError) in
                .mark(
                    try fields.message(1, "id"), manifest: try fields.blobDigest(2, "manifest"),
                    as: try fields.choice(3, "state"), unlessTagged: try fields.flag(4, "unlessTagged"))
            }
        case 5: self = try fields.group(5, "initialise") { _ in .initialise }
        case 6:
            self = try fields.group(6, "page") { fields throws(MessageError) in
                .page(try fields.optionalMessage(1, "place"))
            }
        case 7: self = try fields.group(7, "repos") { _ in .repos }
        case 8: self = try fields.group(8, "epoch") { _ in .epoch }
        case 9: self = try fields.group(9, "status") { _ in .status }
        case 10:
            self = try fields.group(10, "admit") { fields throws(MessageError) in
                .admit(url: try fields.text(1, "url", max: LedgerLimits.urlBytesMax))
            }
        case 11:
            self = try fields.group(11, "dismiss") { fields throws(MessageError) in
                .dismiss(try fields.number(1, "member"))
            }
        case 12: self = .join(try fields.message(12, "join"))
        case 13:
            self = try fields.group(13, "restore") { fields throws(MessageError) in
                .restore(try fields.messages(1, "records", max: LedgerLimits.recordsMax))
            }
        case 14:
            self = try fields.group(14, "succeed") { fields throws(MessageError) in
                .succeed(keys: try fields.texts(1, "keys", max: LedgerLimits.keysMax))
            }
        case 15: self = try fields.group(15, "keys") { _ in .keys }
        case 16:
            self = try fields.group(16, "forget") { fields throws(MessageError) in
                .forget(try fields.messages(1, "stages", max: LedgerLimits.recordsMax))
            }
        case 17:
            self = try fields.group(17, "documents") { fields throws(MessageError) in
                .documents(try fields.messages(1, "stages", max: LedgerLimits.documentsMax))
            }
        case 18:
            self = try fields.group(18, "keepConfigs") { fields throws(MessageError) in
                .keepConfigs(try fields.messages(1, "stages", max: LedgerLimits.documentsMax))
            }
        case let tag: throw MessageError("", .unknownCase(tag))
        }
    }
}

extension LedgerAnswer: Message {
    package func write(to fields: inout FieldWriter) {
        switch self {
        case .voters(let voters): fields.group(1) { $0.messages(1, voters) }
        case .records(let records): fields.message(2, records)
        case .won: fields.group(3) { _ in }
        case .lost(let records): fields.message(4, records)
        case .parentChanged(let id): fields.message(5, id)
        case .marked(let state): fields.group(6) { $0.count(1, state.rawValue) }
        case .epoch(let epoch): fields.group(7) { $0.text(1, epoch) }
        case .repos(let names): fields.group(8) { $0.texts(1, names) }
        case .failed(let failure): fields.message(9, failure)
        case .status(let status): fields.message(10, status)
        case .restored: fields.group(11) { _ in }
        case .keys(let keys): fields.group(12) { $0.texts(1, keys) }
        case .forgotten: fields.group(13) { _ in }
        case .documents(let stages): fields.group(14) { $0.messages(1, stages) }
        case .configsKept: fields.group(15) { _ in }
        }
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        switch try fields.caseTag() {
        case 1:
            self = try fields.group(1, "voters") { fields throws(MessageError) in
                .voters(try fields.messages(1, "voters", max: LedgerLimits.votersMax))
            }
        case 2: self = .records(try fields.message(2, "records"))
        case 3: self = try fields.group(3, "won") { _ in .won }
        case 4: self = .lost(try fields.message(4, "lost"))
        case 5: self = .parentChanged(try fields.message(5, "parentChanged"))
        case 6:
            self = try fields.group(6, "marked") { fields throws(MessageError) in
                .marked(try fields.choice(1, "state"))
            }
        case 7:
            self = try fields.group(7, "epoch") { fields throws(MessageError) in
                .epoch(try fields.text(1, "epoch", max: LedgerLimits.wordBytesMax))
            }
        case 8:
            self = try fields.group(8, "repos") { fields throws(MessageError) in
                .repos(try fields.texts(1, "names"))
            }
        case 9: self = .failed(try fields.message(9, "failed"))
        case 10: self = .status(try fields.message(10, "status"))
        case 11: self = try fields.group(11, "restored") { _ in .restored }
        case 12:
            self = try fields.group(12, "keys") { fields throws(MessageError) in
                .keys(try fields.texts(1, "keys", max: LedgerLimits.keysMax))
            }
        case 13: self = try fields.group(13, "forgotten") { _ in .forgotten }
        case 14:
            self = try fields.group(14, "documents") { fields throws(MessageError) in
                .documents(try fields.messages(1, "stages", max: LedgerLimits.documentsMax))
            }
        case 15: self = try fields.group(15, "configsKept") { _ in .configsKept }
        case let tag: throw MessageError("", .unknownCase(tag))
        }
    }
}

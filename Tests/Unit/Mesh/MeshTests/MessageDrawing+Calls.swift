// Draws the messages that nodes and coordinators say to each other.
import Digests
import Gossip
import MeshProtocol
import MeshSimulation
import RPC
import Reports
import Stages

extension MessageDrawing {
    mutating func object() -> BlobDigest { BlobDigest(of: [UInt8(truncatingIfNeeded: random.next())]) }

    mutating func context() -> ShippedContext {
        var number = 0
        let entries = list(max: 5) { drawing in
            number += 1
            return ContextEntry(
                path: Array("src/ä \(number).c".utf8), kind: drawing.random.pick([.file, .executable, .link]),
                digest: drawing.object(), modified: drawing.optional { Int64($0.random.below(1 << 33)) })
        }
        let folders = list { ContextDirectory(path: Array($0.text().utf8), modified: Int64($0.random.below(1 << 33))) }
        return ShippedContext(key: ContextKey(encoded: list { $0.text() }), entries: entries, folders: folders)
    }

    mutating func shippedLayer() -> ShippedLayer {
        ShippedLayer(diffID: blob(), blob: optional { $0.blob() }, byteCount: count(), holders: list { $0.word() })
    }

    mutating func shippedOrder() -> ShippedRequest {
        ShippedRequest(
            build: "b-1", order: order(), contexts: list { $0.context() }, layers: list { $0.shippedLayer() },
            secrets: list { ShippedSecret(id: $0.text(), bytes: $0.bytes()) }, watcher: "ear-7", partition: "default")
    }

    mutating func result() -> StageResult {
        StageResult(
            layer: optional { $0.layer() }, pulledFrom: optional { $0.random.pick([.repo, .registry]) },
            duration: .nanoseconds(random.pick([0, 1, 90_000_000_001])), statement: optional { $0.statement() })
    }

    mutating func outcome() -> StageOutcome {
        switch random.below(4) {
        case 0: .made(result())
        case 1: .failed(message: text(), isRetryable: flag())
        case 2: .stopped
        default: .refused(reason: text())
        }
    }

    mutating func rememberedStep() -> StepRecord {
        var record = StepRecord(
            layer: optional { $0.layer() }, on: flag() ? .anything : .chain(optional { $0.blob() }),
            reading: list { $0.optional { $0.blob() } })
        record.createdAt = flag() ? nil : 1_800_000_000_000
        record.keys = list(max: 4) { $0.digest() }
        return record
    }

    mutating func statement() -> StepSignature {
        // Few makers, so that some share a certificate.
        StepSignature(
            certificate: random.pick([[], [1], [2, 3]]), partition: word(), madeAt: count(),
            signature: list { UInt8(truncatingIfNeeded: $0.small()) })
    }

    mutating func rememberedSteps() -> CachedSteps {
        CachedSteps(
            steps: Dictionary(
                list(max: 8) { ($0.digest(), $0.rememberedStep().signed($0.optional { $0.statement() })) }
            ) { first, _ in first })
    }

    mutating func card() -> NodeInfo {
        NodeInfo(
            name: word(), version: "1.2.3", zone: word(), peerAddress: "h:1", registryAddress: flag() ? "" : "h:2",
            slots: small(), transfers: small(), memoryBytes: optional { $0.count() }, isDraining: flag(),
            isFull: flag(), running: small(), waiting: small(), ledger: random.pick(["", "leader"]),
            classSlots: list { ClassSlots(buildClass: $0.word(), slots: $0.small()) },
            locksAddress: flag() ? "" : "h:3")
    }

    mutating func row() -> MemberRow {
        MemberRow(
            name: word(), peerAddress: "h:1", zone: "", state: random.pick([.alive, .suspect, .dead, .left]),
            incarnation: random.next(), slots: small(), isDraining: flag())
    }

    mutating func event() -> BuildEvent {
        switch random.below(5) {
        case 0: .stageStarted(title())
        case 1: .stageOutput(title(), line: text(), isError: flag())
        case 2:
            .transferred(
                Transfer(flag() ? .pull : .push, subject: text(), blob: blob()), byteCount: count(),
                total: optional { $0.count() })
        case 3: .warning(text())
        default: .detail(text())
        }
    }

    /// Every message that goes over a link as an argument or a result, and every part of one.
    mutating func all() -> [any Message] {
        [
            shippedOrder(), order(), origins(), work(), StageWork.run(run()), StageWork.copy(copy()), run(), mount(),
            copy(),
            content(), change(), base(), layer(), title(), stage(), source(), result(), outcome(), rememberedStep(),
            rememberedSteps(), StepQuery(steps: list { $0.digest() }, partition: word()),
            NeedsQuery(
                objects: list { $0.object() }, layers: list { $0.shippedLayer() }, takers: list { $0.word() },
                sender: word()),
            Lacking(objects: list { $0.object() }, layers: list { $0.blob() }), LayerQuery(diffIDs: list { $0.blob() }),
            LayerBlobs(blobs: list { LayerBlob(diffID: $0.blob(), blob: $0.blob(), byteCount: $0.count()) }), card(),
            ledgerQuery(), ledgerAnswer(), ledgerRecord(),
            CertificateQuery(request: bytes(), certificate: bytes(), signature: bytes()),
            random.pick([CertificateAnswer.granted(pem: text()), .refused(reason: text()), .keyless]),
            AvailabilityQuery(names: list { $0.heldName() }),
            AvailabilityAnswer(
                rows: list { HoldingsRow(name: $0.word(), count: $0.small(), isLiar: $0.flag()) },
                holders: list { Holders(nodes: $0.list { $0.word() }) }),
            MemberRows(rows: list { $0.row() }), GossipPacket(bytes: bytes()), DrainReason(text()),
            StageEvents(list(max: 6) { $0.event() }), context(), shippedLayer(),
            ShippedSecret(id: text(), bytes: bytes()),
            ClaimQuery(number: random.next(), wants: list { $0.want() }, wait: .seconds(small())),
            ClaimAnswers(answers: list(max: 6) { $0.claimAnswer() }, isAwaited: flag()),
            ClaimRefresh(claims: list { HeldClaim(number: $0.random.next(), want: $0.want()) }),
            ClaimReleases(
                releases: list { ClaimRelease(number: $0.random.next(), key: $0.want().key, isMade: $0.flag()) }),
        ]
    }

    mutating func ledgerRecord() -> LedgerRecord {
        LedgerRecord(id: stageID(), state: random.pick([.won, .tagged, .cleaned, .rejected]), text: bytes())
    }

    mutating func ledgerRecords() -> LedgerRecords {
        LedgerRecords(
            list { $0.ledgerRecord() }, version: count(),
            next: optional { LedgerPlace(last: $0.stageID(), version: $0.count()) })
    }

    mutating func ledgerDocuments() -> LedgerDocuments {
        LedgerDocuments(id: stageID(), manifest: bytes(), config: bytes())
    }

    mutating func ledgerQuery() -> LedgerQuery {
        let question: LedgerQuery.Question =
            switch random.below(18) {
            case 8: .status
            case 12: .restore(list { $0.ledgerRecord() })
            case 13: .succeed(keys: list { $0.word() })
            case 14: .keys
            case 15: .forget(list { $0.stageID() })
            case 16: .documents(list { $0.stageID() })
            case 17: .keepConfigs(list { $0.ledgerDocuments() })
            case 9: .admit(url: text())
            case 10: .dismiss(random.next())
            case 11:
                .join(
                    VoterAssignment(
                        members: list { $0.member() },
                        files: optional { VoterFiles(certificate: $0.bytes(), key: $0.bytes(), authority: $0.bytes()) })
                )
            case 0: .voters
            case 1: .epoch
            case 2: .publications(digest())
            case 3: .propose(ledgerRecord(), version: count())
            case 4:
                .mark(
                    stageID(), manifest: blob(), as: random.pick([.won, .tagged, .cleaned, .rejected]),
                    unlessTagged: random.pick([false, true]))
            case 5: .initialise
            case 6: .page(optional { LedgerPlace(last: $0.stageID(), version: $0.count()) })
            default: .repos
            }
        return LedgerQuery(
            question, repo: text(), buildClass: random.pick(["", "ci"]), epoch: random.pick(["", "5f"]))
    }

    mutating func ledgerAnswer() -> LedgerAnswer {
        switch random.below(15) {
        case 8: .status(voterStatus())
        case 9: .restored
        case 10: .keys(list { $0.word() })
        case 11: .forgotten
        case 12: .documents(list { $0.ledgerDocuments() })
        case 13: .configsKept
        case 0: .voters(list { LedgerVoter(name: $0.word(), address: "h:1") })
        case 1: .epoch(random.pick(["", "5f"]))
        case 2: .records(ledgerRecords())
        case 3: .won
        case 4: .lost(ledgerRecords())
        case 5: .parentChanged(stageID())
        case 6: .marked(random.pick([.won, .tagged, .cleaned, .rejected]))
        case 7: .repos(list { $0.text() })
        default:
            .failed(
                LedgerFailure(
                    random.pick([.unavailable, .outcomeUnknown, .full, .tooOld]), [text()],
                    id: optional { $0.stageID() }))
        }
    }

    mutating func member() -> LedgerMember {
        LedgerMember(name: word(), id: random.next(), url: "https://h:1", isLearner: flag(), isStarted: flag())
    }

    mutating func voterStatus() -> VoterStatus {
        var status = VoterStatus()
        status.word = random.pick(["", "leader"])
        status.url = "https://h:1"
        status.agrees = flag()
        status.hasFiles = flag()
        status.isCandidate = status.hasFiles && status.word.isEmpty
        status.databaseBytes = count()
        status.usedBytes = count()
        status.quotaBytes = count()
        status.alarms = list { $0.word() }
        status.members = list { $0.member() }
        return status
    }

    mutating func stageID() -> StageID { StageID(digest: digest(), timestamp: count()) }

    mutating func heldName() -> HeldDigest {
        flag() ? HeldDigest(step: digest()) : flag() ? HeldDigest(layer: blob()) : HeldDigest(blob: blob())
    }

    mutating func want() -> ClaimWant {
        ClaimWant(
            key: ClaimKey(partition: random.pick(["", "ci"]), digest: digest()), build: "b-2", isCopy: flag(),
            refusesResults: flag())
    }

    mutating func claimAnswer() -> ClaimAnswer {
        random.pick([.granted, .held(by: word(), build: "b"), .settling, .made(at: word()), .notHome, .full])
    }
}

// What a build machine is told, and what it answers.
package import Digests
package import Reports
package import Scheduling
package import Stages

extension BuildMachine {
    package enum Event: Sendable {
        case listed([String], secondary: [[String]] = [])
        case expanded(image: Int, Expansion)
        case expandedEarly(image: Int, EarlySteps?)
        /// The records that the build's step sources have for the image.
        case remembered(image: Int, [StepCandidate])
        case cachesFound(image: Int?, CacheMountQuery, [Scheduler.NodeID: CacheMountReport])
        /// Answers `describe` and `inspect`. Nil: the publication can't be used.
        case described(StageID, PublishedStage?)
        case adopted(StageID, PublishedStage?)
        case verified(VerdictKey, isCurrent: Bool)
        case ancestryChecked(AncestryQuestion, isAncestor: Bool)
        case ran(Job, StageResult)
        case published(Job, PublishOutcome)
        case assembled(Job, FinishedImage)
        /// The worker began with it; before that it waits at its node.
        case began(Job)
        /// What it is built on is on its way to its node, or is there.
        case supply(Job, isUnderWay: Bool)
        case waiting(Job, Scheduler.Wait, recall: StageRecall?)
        case offered(SlotOffer)
        case jobFailed(Job, message: String, JobEnd)
        case nodeJoined(NodeArrival)
        case nodeLeft(Scheduler.NodeID, Scheduler.Departure, reason: String)
        case handedOver(Scheduler.NodeID, to: Scheduler.NodeID)
        /// Time passed: what waits or takes too long is looked at.
        case tick
        case imageFailed(image: Int, message: String)
        /// Nil: a check did not find the index.
        case indexed(image: Int, IndexOutcome?)
        case indexFailed(image: Int, message: String)
        case cancelled(Scheduler.StopReason)
        case kept
        case delivered
        /// Answers `deliverImages`: no host gave a layer that an output reads.
        case layerLost(message: String)
        /// Answers `deliverImages`: a build that links to this one has missed its writes to these cache mounts.
        case writesLost(Set<BlobDigest>)
        /// Whether there was a broken stage to reject.
        case rejected(Bool)
        case rejectionFailed(message: String)
        case failed(message: String)

        /// Each question gets exactly one.
        var isAnswer: Bool {
            switch self {
            case .listed, .expanded, .expandedEarly, .remembered, .cachesFound, .described, .adopted, .verified,
                .ancestryChecked,
                .imageFailed,
                .indexed, .indexFailed, .kept, .delivered, .layerLost, .writesLost,
                .rejected, .rejectionFailed, .failed:
                true
            case .ran, .published, .began, .supply, .offered, .jobFailed, .nodeJoined, .nodeLeft, .handedOver, .tick,
                .waiting, .assembled, .cancelled:
                false
            }
        }
    }

    /// Indirect: the largest case has over a kilobyte, and a build queues several effects for each stage.
    package indirect enum Effect: Sendable {
        case list
        case expand(ExpansionRequest)
        case expandEarly(EarlyRequest)
        case remember(image: Int, [StageDigest])
        /// Ask each node about cache mounts, for an image that waits for the answer or for none.
        case findCaches(image: Int?, CacheMountQuery)
        case describe(StageID)
        /// Like `describe`, of any repo and without changing it.
        case inspect(StageID, repo: Int)
        /// Copy a stage of a secondary repo.
        case adopt(StageID, from: Int, Selection)
        case verify(VerdictKey, CommitCheck)
        case checkAncestry(AncestryQuestion)
        /// The orders of one shard: its node goes from one to the next, and each job has an end of its own.
        case run([Job], [ExecRequest])
        /// Instead of `run`: end the job with `lacksCache`.
        case relocate(Job, ExecRequest)
        case publish(Job, PublishRequest)
        /// Instead of `publish`, for a target that is only returned.
        case assemble(Job, AssemblyRequest)
        case stop(Job)
        /// Take the job back from its node if it did not begin.
        case recall(Job)
        case report(BuildEvent)
        /// `image` is the first of the targets that share the index.
        case index(image: Int, IndexRequest)
        case keep([KeptImage])
        /// Hand over the images: whoever reads their layers may find a stage broken.
        case deliver([ImageRecord])
        case deliverImages([FinishedImage])
        /// Asks the build of a linked image to run its writers of these cache mounts again.
        case rerunWriters(of: FinishedImage, Set<BlobDigest>)
        case rejectBroken
        case end(BuildOutcome)

        var isQuestion: Bool {
            switch self {
            case .list, .expand, .expandEarly, .remember, .findCaches, .describe, .inspect, .adopt, .verify,
                .checkAncestry, .index, .keep, .deliver, .deliverImages, .rejectBroken:
                true
            case .run, .relocate, .publish, .assemble, .stop, .recall, .rerunWriters, .report, .end: false
            }
        }
    }

    /// One assignment of one piece of work.
    package struct Job: Hashable, Sendable {
        package let vertex: Scheduler.StageIndex
        package let node: Scheduler.NodeID
        package let attempt: Scheduler.Attempt
        /// Vertices and attempts are counted anew when the build starts over.
        let round: Int
    }

    /// How a job ended that has no result.
    package enum JobEnd: Hashable, Sendable {
        case failed
        /// The fault lies with the node or the way to it: another try may succeed.
        case retryable
        /// One of its input layers could not be fetched.
        case missed(BlobDigest)
        /// All of its node's memory, so many bytes, was not enough.
        case outOfMemory(Int64)
        /// Its node could not get a cache mount. With what all nodes said afterwards of the writes that it needs.
        case lacksCache([Scheduler.NodeID: CacheMountReport])
        /// It was asked to stop.
        case stopped
        /// It was taken back before it began.
        case returned
        /// Its node does not take it.
        case refused
    }
}

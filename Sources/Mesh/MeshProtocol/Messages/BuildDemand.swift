// What a client reports of its build once a second, and the node's answer.
package import RPC
import Scheduling

package struct BuildDemand: Hashable, Sendable {
    package let build: String
    /// This node's share of the ready stages that wait in the client.
    package let backlog: Int
    /// Slots that the build has on other nodes.
    package let runningElsewhere: Int

    package init(build: String, backlog: Int, runningElsewhere: Int) {
        self.build = build
        self.backlog = backlog
        self.runningElsewhere = runningElsewhere
    }
}

package struct BuildSlots: Hashable, Sendable {
    /// Slots that the build has on the node that answers.
    package let running: Int

    package init(running: Int) { self.running = running }
}

extension BuildDemand: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, build)
        fields.count(2, backlog)
        fields.count(3, runningElsewhere)
    }

    /// Counts are capped, so that their sums cannot overflow.
    package init(from fields: inout FieldReader) throws(MessageError) {
        build = try fields.buildName(1, "build")
        backlog = min(try fields.count(2, "backlog"), Scheduler.stagesMax)
        runningElsewhere = min(try fields.count(3, "runningElsewhere"), Scheduler.stagesMax)
    }
}

extension BuildSlots: Message {
    package func write(to fields: inout FieldWriter) { fields.count(1, running) }

    package init(from fields: inout FieldReader) throws(MessageError) {
        running = min(try fields.count(1, "running"), Scheduler.stagesMax)
    }
}

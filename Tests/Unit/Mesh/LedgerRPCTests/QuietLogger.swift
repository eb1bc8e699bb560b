// A logger for tests that do not look at the log.
import Logging

let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

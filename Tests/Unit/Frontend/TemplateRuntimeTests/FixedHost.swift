// A host with a fixed clock, seeded randomness, a table for DNS and the real cryptography; rendering with it.
import Foundation
import Synchronization
import TemplateRuntime
import Templates
import TestSupport

final class FixedHost: TemplateHost {
    private let numbers = Mutex(SeededNumbers(seed: 1))

    /// 2024-02-29 12:00:00.6 UTC.
    let now = TemplateTime(seconds: 1_709_208_000, nanosecond: 600_000_000)
    let crypto = SystemTemplateHost().crypto

    func random() -> UInt64 { numbers.withLock { $0.next() } }
    func addresses(of name: String) -> [String] { name == "pair" ? ["192.0.2.1", "2001:db8::1"] : [] }
}

func rendered(
    _ text: String, _ data: [String: String] = [:], host: any TemplateHost = FixedHost(),
    limits: TemplateLimits = TemplateLimits()
) throws -> (text: String, warnings: [String]) {
    var warnings: [String] = []
    var engine = TemplateEngine(limits: limits)
    engine.host = host
    engine.warn = { warnings.append($0) }
    try engine.add(#"{{ define "id" }}\#n{{ uuidv4 }}{{ end }}"#, as: "id.tmpl", file: ".werf/id.tmpl")
    try engine.add(text, as: "werf.yaml")
    let output = try engine.render("werf.yaml", .map(of: data.mapValues(TemplateValue.string)))
    return (output, warnings)
}

func render(_ text: String, _ data: [String: String] = [:]) throws -> String { try rendered(text, data).text }

func problem(_ text: String, _ data: [String: String] = [:], host: any TemplateHost = FixedHost()) -> String {
    do { return "no error: " + (try rendered(text, data, host: host).text) } catch { return "\(error)" }
}

/// What a script prints in a new directory that holds `files`, with its errors.
func shell(_ script: String, files: [String: String] = [:]) throws -> String {
    let directory = FileManager.default.temporaryDirectory.appending(path: "weft-test-\(UUID())")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: false)
    defer { try? FileManager.default.removeItem(at: directory) }
    for (name, text) in files { try Data(text.utf8).write(to: directory.appending(path: name)) }
    let (process, pipe) = (Process(), Pipe())
    process.executableURL = URL(filePath: "/bin/sh")
    process.arguments = ["-ec", "cd \"$0\"; " + script, directory.path]
    process.standardOutput = pipe
    process.standardError = pipe
    try process.run()
    let output = pipe.fileHandleForReading.readDataToEndOfFile()
    process.waitUntilExit()
    return String(decoding: output, as: UTF8.self)
}

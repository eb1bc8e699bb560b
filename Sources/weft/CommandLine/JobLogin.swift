// Logs a CI job in before each command that has `--mesh`.

import ArgumentParser
import CommandSupport
import Enrollment
import MeshAccess
import PKI

enum JobLogin {
    static func prepare(_ command: any ParsableCommand, _ environment: [String: String]) async throws {
        guard environment[MeshIdentity.authorityVariable] != nil, let flags = meshFlags(of: command),
            SettingsFile.needsLogin(option: flags.mesh, environment: environment)
        else { return }
        try await run(environment)
    }

    @discardableResult static func run(_ environment: [String: String]) async throws -> LoginClient.Login {
        let login = try await LoginClient(environment).logIn()
        let peer = login.issued.peer
        Failure.note("Logged in as \(peer.name) of class \(peer.classes.joined()), until \(Clock.text(peer.notAfter)).")
        return login
    }

    /// By reflection, so that a new command can't be missed.
    private static func meshFlags(of arguments: any ParsableArguments) -> (any MeshOption)? {
        if let flags = arguments as? any MeshOption { return flags }
        let groups = Mirror(reflecting: arguments).children.compactMap { $0.value as? any FlagGroup }
        return groups.lazy.compactMap { meshFlags(of: $0.flags) }.first
    }
}

/// Flags with `--mesh`, or a command that knows better than its flags whether it uses a mesh.
protocol MeshOption {
    var mesh: String? { get }
}

private protocol FlagGroup {
    var flags: any ParsableArguments { get }
}

extension OptionGroup: FlagGroup {
    fileprivate var flags: any ParsableArguments { wrappedValue }
}

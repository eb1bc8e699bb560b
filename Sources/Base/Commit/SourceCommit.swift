// The commit of the sources; cluster-config/dev/commit-plugin generates `generatedCommit`.

package enum SourceCommit {
    /// Abbreviated; nil when the sources are no git checkout.
    ///
    /// Not inlined, so that the value stays out of the module file: a new commit recompiles no importer.
    @inline(never) @_semantics("optimize.no.crossmodule")
    package static func id() -> String? { generatedCommit().isEmpty ? nil : generatedCommit() }
}

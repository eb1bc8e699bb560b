// The commit that the program was built from; cluster-config/commit-plugin generates `generatedCommit`.

package enum SourceCommit {
    /// Abbreviated; nil when the sources are no git checkout.
    ///
    /// Not inlined, so that the value stays out of the module file: a new commit recompiles no importer.
    @inline(never) @_semantics("optimize.no.crossmodule")
    package static func id() -> String? { generatedCommit().isEmpty ? nil : generatedCommit() }
}

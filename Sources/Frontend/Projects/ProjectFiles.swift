// What a configuration may read. Which commit or folder answers, and under which rules, is decided by who fulfils it.

/// Paths are relative to the project's root, with `/`, cleaned, without a leading slash.
/// A fulfiller throws when reading is forbidden (a file that is not committed, say): the thrown text is shown.
package protocol ProjectFiles: Sendable {
    /// The file's bytes; nil when there is no such file.
    func read(_ path: String) throws -> [UInt8]?
    /// These are going to be read: they may be fetched all at once. What is wrong with them is told when they are read.
    func expect(_ paths: [String])
    /// True for files and folders.
    func exists(_ path: String) throws -> Bool
    /// True for a file that stands on the disk or in the commit, whether it may be read or not.
    func isAnywhere(_ path: String) throws -> Bool
    func isDirectory(_ path: String) throws -> Bool
    /// Files, not folders, that match a doublestar pattern; sorted.
    func glob(_ pattern: String) throws -> [String]
    /// The files under a folder, at any depth, whose names end in `suffix`; sorted. Other files need not be committed.
    func list(under folder: String, suffix: String) throws -> [String]
}

extension ProjectFiles {
    package func expect(_ paths: [String]) {}
}

/// The same files as each kind of reader may see them: giterminism allows exceptions for each kind apart.
package struct ProjectFileSet: Sendable {
    /// For werf.yaml itself.
    package let config: any ProjectFiles
    /// For the templates of the templates folder.
    package let templates: any ProjectFiles
    /// For `.Files` of templates.
    package private(set) var templateFiles: any ProjectFiles
    package private(set) var dockerfiles: any ProjectFiles
    package private(set) var ignoreFiles: any ProjectFiles
    /// For what knows no exceptions: giterminism's own file, includes.
    package let others: any ProjectFiles
    /// From the last in werf-includes.yaml to the first: each goes before those that follow.
    package private(set) var includes: [any IncludedFiles] = []

    /// `view` gives the files with exceptions for the paths, from the project's root, that its argument accepts.
    package init(under rules: Giterminism, view: (@escaping @Sendable (String) -> Bool) -> any ProjectFiles) {
        config = view { _ in rules.allowsUncommittedConfig }
        templates = view { rules.allowsUncommittedTemplate($0) }
        templateFiles = view { rules.allowsUncommittedTemplateFile($0) }
        dockerfiles = view { rules.allowsUncommittedDockerfile($0) }
        ignoreFiles = view { rules.allowsUncommittedIgnoreFile($0) }
        others = view { _ in false }
    }

    /// Every kind may see all that `files` shows.
    package init(all files: any ProjectFiles) {
        config = files
        templates = files
        templateFiles = files
        dockerfiles = files
        ignoreFiles = files
        others = files
    }

    /// With these below the project's files, in the order of werf-includes.yaml. werf.yaml and templates have rules of
    /// their own, so `config` and `templates` stay the project's.
    package func including(_ included: [any IncludedFiles]) -> ProjectFileSet {
        var files = self
        files.includes = included.reversed()
        files.templateFiles = OverlaidFiles(project: templateFiles, includes: files.includes)
        files.dockerfiles = OverlaidFiles(project: dockerfiles, includes: files.includes)
        files.ignoreFiles = OverlaidFiles(project: ignoreFiles, includes: files.includes)
        return files
    }
}

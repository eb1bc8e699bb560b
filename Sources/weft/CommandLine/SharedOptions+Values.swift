// The shared flags as the plain values that BuildDriver takes.
import BuildDriver
import Projects

extension ProjectFlags {
    var options: ProjectOpening {
        var opening = ProjectOpening(
            dir: dir, gitWorkTree: gitWorkTree, config: config, configTemplatesDir: configTemplatesDir,
            configRenderPath: configRenderPath, giterminismConfig: giterminismConfig,
            looseGiterminism: looseGiterminism, dev: dev, devBranch: devBranch, devIgnore: devIgnore, env: env,
            debugTemplates: debugTemplates, platform: platform, projectName: projectName,
            skipImageSpecStage: skipImageSpecStage, configLimits: configLimitFactor ?? ConfigLimits())
        opening.allowIncludesUpdate = allowIncludesUpdate
        opening.virtualMerge = virtualMerge
        opening.sshKeys = sshKey
        return opening
    }
}

extension RepoFlags {
    var options: RepoOptions {
        var options = RepoOptions(
            repo: repo, secondaryRepo: secondaryRepo, cacheRepo: cacheRepo, insecureRegistry: insecureRegistry,
            skipTlsVerifyRegistry: skipTlsVerifyRegistry, containerRegistryMirror: containerRegistryMirror,
            dockerConfig: dockerConfig, homeDir: homeDir, backendStoragePath: backendStoragePath,
            synchronization: synchronization, kubeConfig: kubeConfig, kubeConfigBase64: kubeConfigBase64,
            kubeContext: kubeContext.last, mesh: mesh, metaRepo: metaRepo)
        options.requireMesh = requireMesh
        return options
    }
}

extension BuildFlags {
    var compressionOptions: CompressionOptions { CompressionOptions(format: compression, level: compressionLevel) }

    var options: BuildOptions {
        BuildOptions(
            parallel: parallel, parallelTasksLimit: parallelTasksLimit, keepGoing: keepGoing,
            checkBuiltImages: checkBuiltImages, finalImagesOnly: finalImagesOnly, publishTimeout: publishTimeout,
            noCache: noCache, noCacheFilter: noCacheFilter)
    }
}

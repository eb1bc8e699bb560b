# What may come into a build from outside the commit.
giterminismConfigVersion: 1
config:
  goTemplateRendering:
    allowEnvVariables:
    - RELEASE
  dockerfile:
    allowContextAddFiles:
    - base/busybox
    - base/foreign

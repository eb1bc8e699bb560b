giterminismConfigVersion: 1
config:
  goTemplateRendering:
    allowEnvVariables: [BASE_IMAGE, EXTRA_PACKAGES]
  dockerfile:
    allowContextAddFiles: [packages]

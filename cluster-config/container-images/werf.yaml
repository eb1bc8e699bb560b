# The images of a node and of a client. They install the package that `cluster-config/package --output packages` makes.
configVersion: 1
project: weft
{{- range list "node" "client" }}
---
image: {{ . }}
dockerfile: Dockerfile
target: {{ . }}
contextAddFiles: [packages]
args:
  BASE_IMAGE: {{ env "BASE_IMAGE" "debian:12-slim" | quote }}
  EXTRA_PACKAGES: {{ env "EXTRA_PACKAGES" "" | quote }}
{{- end }}

# Harbour: fees, arrivals and a web site of three small harbours, as seventeen images of one repository.
#
#   base ── compiler ── rules ──┐
#     ├──── data ───────────────┼── backend, worker ── migrations, checks
#     ├──── report-<harbour>    │
#     ├──── frontend, frontend-assets (two targets of one Dockerfile)
#     ├──── docs
#     ├──── timetable-builder ── timetable (Stapel images)
#     └──── release (names the tags of what is deployed)
#
# werf-version: 3
{{- $release := env "RELEASE" "0.0.0-dev" }}
configVersion: 1
project: harbour
---
image: base
final: false
dockerfile: Dockerfile
context: base
contextAddFiles:
- busybox
- foreign
---
image: compiler
final: false
dockerfile: Dockerfile
context: compiler
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
---
image: rules
final: false
dockerfile: Dockerfile
context: rules
dependencies:
{{ include "image name" (list "compiler" "COMPILER_IMAGE") }}
---
image: data
final: false
dockerfile: Dockerfile
context: data
args:
  FIRST_DAY: "2024-05-01"
  LAST_DAY: "2024-09-30"
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
---
image: backend
dockerfile: Dockerfile
context: backend
target: backend
staged: true
args:
  RELEASE: {{ $release | quote }}
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
{{ include "image name" (list "rules" "RULES_IMAGE") }}
{{ include "image name" (list "data" "DATA_IMAGE") }}
---
image: worker
dockerfile: Dockerfile
context: backend
target: worker
staged: true
args:
  RELEASE: {{ $release | quote }}
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
{{ include "image name" (list "rules" "RULES_IMAGE") }}
{{ include "image name" (list "data" "DATA_IMAGE") }}
---
image: frontend-assets
dockerfile: Dockerfile
context: frontend
target: assets
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
---
image: frontend
dockerfile: Dockerfile
context: frontend
target: site
args:
  TITLE: Three Harbours
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
---
image: migrations
dockerfile: Dockerfile
context: migrations
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
- image: backend
  imports:
  - type: ImageName
    targetBuildArg: BACKEND_IMAGE
  - type: ImageTag
    targetBuildArg: BACKEND_TAG
---
image: checks
dockerfile: Dockerfile
context: checks
dependencies:
{{ include "image name" (list "backend" "BACKEND_IMAGE") }}
{{- range $harbour := list "north" "south" "island" }}
---
image: report-{{ $harbour }}
dockerfile: Dockerfile
context: report
staged: true
args:
  HARBOUR: {{ $harbour }}
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
{{ include "image name" (list "data" "DATA_IMAGE") }}
{{- end }}
---
# The whole repository is its context; .dockerignore leaves the texts.
image: docs
dockerfile: docs/Dockerfile
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
---
# `install` runs again only when one of its stageDependencies changes.
image: timetable-builder
final: false
from: base
git:
- add: /
  to: /src
  includePaths: [timetable/timetable.awk, data/arrivals.csv]
  stageDependencies:
    install: ["**/*"]
shell:
  install:
  - mkdir /out
  - for harbour in {north,south,island}; do awk -v harbour=$harbour -f /src/timetable/timetable.awk /src/data/arrivals.csv > /out/$harbour.txt; done
---
# A new notice costs one small layer.
image: timetable
from: base
git:
- add: /timetable/notice.txt
  to: /srv/timetable/notice.txt
import:
- image: timetable-builder
  add: /out
  to: /srv/timetable/harbours
  owner: harbour
  group: harbour
  before: install
imageSpec:
  config:
    user: harbour
    cmd: [sh, -c, "cat timetable/notice.txt; head -3 timetable/harbours/*"]
---
image: release
dockerfile: Dockerfile
context: release
args:
  RELEASE: {{ $release | quote }}
dependencies:
{{ include "image name" (list "base" "BASE_IMAGE") }}
{{- range $name := list "backend" "worker" "frontend" "migrations" }}
- image: {{ $name }}
  imports:
  - type: ImageTag
    targetBuildArg: {{ $name | upper }}_TAG
{{- end }}

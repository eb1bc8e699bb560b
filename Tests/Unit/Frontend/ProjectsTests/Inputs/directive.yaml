%YAML 1.1
---
configVersion: 1
project: a

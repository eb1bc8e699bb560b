configVersion: 1
project: a
---
image: a
dockerfile: D

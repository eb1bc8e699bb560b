configVersion: 1
project: a
---
image: &a [x
dockerfile: *a

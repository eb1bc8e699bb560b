configVersion: 1
project: a
---
image: a
dockerfile: D
args:
  <<: [{a: 1}, {<<: {b: 2}}]
  "<<": 3

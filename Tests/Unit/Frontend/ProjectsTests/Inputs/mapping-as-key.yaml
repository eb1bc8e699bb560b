configVersion: 1
project: a
---
? {a: b}
: c

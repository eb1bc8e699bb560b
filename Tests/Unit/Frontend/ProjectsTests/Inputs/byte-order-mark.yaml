configVersion: 1
project: a

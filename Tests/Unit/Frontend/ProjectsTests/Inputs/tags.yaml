configVersion: !!int 1
project: !!binary aGk=

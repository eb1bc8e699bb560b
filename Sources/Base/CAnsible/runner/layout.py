"""Paths and names that the runner's parts share. AnsibleMounts.swift fills ROOT."""
ROOT = '/.werf/ansible'
RUNNER = ROOT + '/runner'
INTERPRETER = RUNNER + '/python.sh'
PACKAGES = ROOT + '/packages'
# The only writable directory; it is in no layer.
TMP = ROOT + '/tmp'
# Links to program.sh, one for each of the host's programs.
PROGRAMS = TMP + '/bin'

# Holds the number of a descriptor that is open on the stage's log.
LOG_VARIABLE = 'WEFT_ANSIBLE_LOG'
# Begins the line that AnsibleFailure.swift adds to the stage's error.
FAILURE = 'Ansible: '
# Modules whose commands write to the log as they run. `shell` runs `command`.
STREAMING_MODULES = {'command', 'shell', 'apt', 'apk'}

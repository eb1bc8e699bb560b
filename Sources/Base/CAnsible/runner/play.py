"""Runs the stage's tasks as one play for localhost."""
# mypy: disable-error-code="import-not-found, import-untyped"
import glob
import json
import os
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import legacy
from layout import FAILURE, PACKAGES, PROGRAMS, ROOT, RUNNER, TMP

# What tasks inherit: Ansible adds variables to its own process.
STAGE_ENVIRONMENT = dict(os.environ)
# Ansible 2.19 detaches its workers from the standard output.
LOG = os.dup(1)


def walk(tasks: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    for task in tasks:
        yield task
        for section in ('block', 'rescue', 'always'):
            yield from walk(task.get(section) or [])


def require_collections(task: dict[str, Any]) -> None:
    if 'block' in task or os.path.isdir(PACKAGES + '/ansible_collections/community/general'):
        return
    if not any(os.path.isfile(f'{PACKAGES}/ansible/modules/{key}.py') for key in task):
        sys.exit(f'{FAILURE}the module of the task "{task.get("name") or ", ".join(task)}" is not in ansible-core: '
                 'install the package ansible on the host that runs this stage')


def run() -> None:
    with open(ROOT + '/tasks.json') as file:
        tasks = json.load(file)
    for task in walk(tasks):
        require_collections(task)
        legacy.translate_keywords(task)
    playbook = TMP + '/playbook.json'
    with open(playbook, 'w') as file:
        json.dump([{'hosts': 'all', 'gather_facts': False, 'tasks': tasks}], file, indent=1, ensure_ascii=False)
    os.mkdir(PROGRAMS)
    for name in glob.glob('*', root_dir=ROOT + '/programs'):
        os.symlink(RUNNER + '/program.sh', f'{PROGRAMS}/{name}')
    tempfile.tempdir = TMP
    # An image may have settings for an Ansible of its own.
    for name in [name for name in os.environ if name.startswith('ANSIBLE_')]:
        del os.environ[name]
    os.environ['ANSIBLE_CONFIG'] = RUNNER + '/ansible.cfg'
    from ansible.cli.playbook import PlaybookCLI
    from ansible.errors import AnsibleError
    del os.environ['ANSIBLE_CONFIG']
    legacy.adapt_parsers()
    try:
        sys.exit(PlaybookCLI(['ansible-playbook', '--inventory', 'localhost,', playbook]).run())
    except AnsibleError as error:
        # The rest quotes the generated playbook.
        reason = ' '.join(str(error).partition('The error appears to be in')[0].split())
        sys.exit(f'{FAILURE}invalid task: {reason}')

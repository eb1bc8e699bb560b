"""Ansible's local connection for a stage: commands get the stage's environment, and `become` needs no sudo."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"
import os
import pwd
import subprocess
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.connection import local
from layout import INTERPRETER, LOG_VARIABLE
from play import LOG, STAGE_ENVIRONMENT

DOCUMENTATION = """
name: stage
short_description: run in the stage's container
description: Runs commands in the container that Ansible itself runs in.
options:
  pipelining:
    description: Pass modules on the standard input.
    type: boolean
    default: true
"""


def account(user: str) -> pwd.struct_passwd:
    try:
        return pwd.getpwuid(int(user.lstrip('#'))) if user.lstrip('#').isdecimal() else pwd.getpwnam(user)
    except KeyError:
        raise AnsibleError(f'become_user: the image has no user "{user}" in /etc/passwd') from None


class Connection(local.Connection):
    def __init__(self, *values: object, **named: object) -> None:
        super().__init__(*values, **named)
        # The local connection believes $USER.
        self.default_user = 'root'

    def set_become_plugin(self, plugin: Any) -> None:  # noqa: ANN401
        if plugin:
            plugin.build_become_command = lambda command, _shell: command
        super().set_become_plugin(plugin)

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        self._connect()
        environment = dict(STAGE_ENVIRONMENT)
        options: dict[str, Any] = {}
        user = str(self.become.get_option('become_user') or 'root') if sudoable and self.become else 'root'
        if user != 'root':
            entry = account(user)
            # As `sudo -E -H`.
            environment |= {'HOME': entry.pw_dir, 'USER': entry.pw_name, 'LOGNAME': entry.pw_name}
            options = {'user': entry.pw_uid, 'group': entry.pw_gid, 'extra_groups': os.getgrouplist(entry.pw_name, entry.pw_gid)}
        if INTERPRETER in cmd:
            environment[LOG_VARIABLE] = str(LOG)
            options['pass_fds'] = [LOG]
        done = subprocess.run(cmd, shell=True, input=in_data or b'', capture_output=True, cwd='/', env=environment, **options)
        return done.returncode, done.stdout, done.stderr

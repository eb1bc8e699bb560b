"""Runs the payload of one Ansible module, adapted to an image that has none of Ansible's programs.

The package `ansible` is imported first, so the installation's compiled files take the place of the payload's sources.
"""
# mypy: disable-error-code="import-not-found, import-untyped"
import os
import shutil
import sys
import tempfile
from typing import IO, Any

import debian
import legacy
from ansible.module_utils import basic
from layout import INTERPRETER, LOG_VARIABLE, PROGRAMS, STREAMING_MODULES, TMP


class Tee:
    """A command's pipe, which also goes to the log as it is read."""

    def __init__(self, pipe: IO[bytes], log: IO[bytes]) -> None:
        self.pipe, self.log, self.fileno = pipe, log, pipe.fileno
        self.is_in_line = False

    def read(self, *size: int) -> bytes:
        if chunk := self.pipe.read(*size):
            self.log.write(chunk)
            self.log.flush()
            self.is_in_line = not chunk.endswith(b'\n')
        return chunk

    def close(self) -> None:
        self.log.write(b'\n' * self.is_in_line)
        self.log.flush()
        self.pipe.close()


def stream_commands(module: Any, log: IO[bytes]) -> None:  # noqa: ANN401
    run_command = module.run_command

    def attach(process: Any) -> None:  # noqa: ANN401
        # Modules ask `locale -a` for themselves.
        if not os.fsdecode(process.args[0] if isinstance(process.args, list) else '').endswith('/locale'):
            process.stdout, process.stderr = Tee(process.stdout, log), Tee(process.stderr, log)

    module.run_command = lambda *values, **named: run_command(*values, **{'before_communicate_callback': attach} | named)


def add_host_programs(name: str) -> None:
    path = os.environ.get('PATH', os.defpath)
    if name == 'unarchive':
        # It needs GNU tar and Info-ZIP, and busybox has programs of the same names.
        os.environ['PATH'] = f'{PROGRAMS}:{path}'
    elif name in ('user', 'group', 'getent', 'apt_key', 'apt_repository'):
        os.environ['PATH'] = f'{path}:/usr/sbin:/sbin:{PROGRAMS}'
    if name == 'apt_key':
        # Or gpg leaves ~/.gnupg in the layer.
        os.environ.setdefault('GNUPGHOME', tempfile.mkdtemp())


def run(arguments: list[str]) -> None:
    """The payload is the file that the first argument names, or else the standard input."""
    descriptor = os.environ.pop(LOG_VARIABLE, None)
    load_parameters, initialize = basic.AnsibleModule._load_params, basic.AnsibleModule.__init__

    def load(module: Any) -> None:  # noqa: ANN401
        load_parameters(module)
        name = module.params.get('_ansible_module_name', '').rpartition('.')[2]
        legacy.translate_parameters(name, module.params)
        legacy.translate_unknown(name, module.params, module.argument_spec)

    def adapt(module: Any, *values: object, **named: object) -> None:  # noqa: ANN401
        initialize(module, *values, **named)
        name = module._name.rpartition('.')[2]
        add_host_programs(name)
        if descriptor and name in STREAMING_MODULES and not module.no_log:
            stream_commands(module, open(int(descriptor), 'wb', closefd=False))
        if name in ('apt', 'apt_repository'):
            debian.adapt(module)
        # What these create stays in the image, and must not refer to the stage's mounts.
        if name == 'tempfile':
            tempfile.tempdir = None
        if name == 'pip':
            sys.executable = shutil.which('python3') or shutil.which('python') or 'python3'

    basic.AnsibleModule._load_params, basic.AnsibleModule.__init__ = load, adapt
    sys.executable, tempfile.tempdir, sys.argv = INTERPRETER, TMP, arguments or ['']
    with open(arguments[0] if arguments else 0, 'rb', closefd=bool(arguments)) as file:
        payload = file.read()
    exec(compile(payload, sys.argv[0], 'exec'), {'__name__': '__main__', '__file__': sys.argv[0]})

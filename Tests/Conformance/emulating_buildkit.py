"""A buildkitd that runs foreign programs with Debian's QEMU, and leaves the host's binfmt table alone (Linux 6.7 or later).

It runs in a user namespace with a binfmt table of its own. That takes its rootless mode: overlays with `userxattr`, no cgroups.
"""
import ctypes
import importlib.machinery
import importlib.util
import os
import subprocess

import suite
from services import wait_until
from workers import CLONE_NEWNS

TAG = 'v0.32.2'
SOURCE = 'https://github.com/moby/buildkit'
CACHE = os.path.expanduser('~/.cache/weft-conformance')
HANDLERS = [f'/usr/lib/binfmt.d/qemu-{name}.conf' for name in ('aarch64', 'arm', 'x86_64')]
# With all 2^32 ids mapped, BuildKit would not notice the namespace.
ID_MAP = '0 0 65536\n'
# Says that the namespace exists, and waits for its ids: only a program started after that has capabilities.
AWAIT_IDS = 'echo; read -r _; exec "$@"'
REGISTER = '''
mount -t tmpfs tmpfs /run
mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc
for handler in $0; do cat "$handler" > /proc/sys/fs/binfmt_misc/register; done
exec "$@"
'''


def add_options(parser):
    parser.add_argument('--source', default=SOURCE, help='git repository of BuildKit')
    parser.add_argument('--cache', default=CACHE, help='where Tests/Conformance/reference keeps BuildKit')


def compile_buildkit(options):
    """The directory of buildkitd and buildctl, which are static. Moves this process into a mount namespace of its own."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS):
        raise SystemExit(f'no mount namespace: {os.strerror(ctypes.get_errno())}')
    subprocess.run(['mount', '--make-rprivate', '/'], check=True)
    loader = importlib.machinery.SourceFileLoader('reference', f'{suite.HERE}/reference')
    reference = importlib.util.module_from_spec(importlib.util.spec_from_loader('reference', loader))
    loader.exec_module(reference)
    os.makedirs(options.cache, exist_ok=True)
    root = reference.make_root(os.path.abspath(options.cache))
    reference.make_buildkit(root, options.source, TAG)
    return f'{root}/usr/local/bin'


class EmulatingBuildKit:
    def __init__(self, programs, directory):
        self.programs, self.directory = programs, directory
        self.address = f'unix://{directory}/socket'
        self.buildctl = [f'{programs}/buildctl', '--addr', self.address]

    def __enter__(self):
        handlers = [path for path in HANDLERS if os.path.exists(path)]
        if not handlers:
            raise SystemExit('QEMU is missing: apt-get install qemu-user-static')
        os.makedirs(self.directory)
        daemon = [f'{self.programs}/buildkitd', f'--root={self.directory}/data', f'--addr={self.address}', '--rootless',
                  f'--config={os.devnull}', f'--otel-socket-path={self.directory}/otel', '--containerd-worker=false',
                  '--oci-worker-snapshotter=overlayfs', '--oci-worker-net=host']
        with open(f'{self.directory}/log', 'w') as log:
            self.process = subprocess.Popen(
                ['unshare', '--user', '--mount', 'sh', '-c', AWAIT_IDS, 'sh', 'sh', '-ec', REGISTER, ' '.join(handlers), *daemon],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        try:
            self.process.stdout.readline()
            for name in 'uid_map', 'gid_map':
                with open(f'/proc/{self.process.pid}/{name}', 'w') as file:
                    file.write(ID_MAP)
            self.process.stdin.close()
            wait_until(self.answers, 'buildkitd', seconds=60)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait()

    def answers(self):
        if self.process.poll() is not None:
            with open(f'{self.directory}/log') as log:
                raise SystemExit(f'buildkitd ended:\n{log.read()}')
        return subprocess.run([*self.buildctl, 'debug', 'workers'], capture_output=True).returncode == 0

    def version(self):
        return subprocess.check_output([f'{self.programs}/buildkitd', '--version'], text=True).strip()

    def build_command(self, context, platforms, name, arguments=()):
        """Builds and pushes. Without provenance, an index has only the images."""
        return [*self.buildctl, 'build', '--progress=plain', '--frontend=dockerfile.v0', f'--local=context={context}',
                f'--local=dockerfile={context}', f'--opt=platform={",".join(platforms)}',
                *[f'--opt=build-arg:{key}={value}' for key, value in arguments], f'--output=type=image,name={name},push=true']

"""A buildkitd that runs foreign programs with Debian's QEMU, and leaves the host's binfmt table alone (Linux 6.7 or later).

It runs in a user namespace with a binfmt table of its own. That takes its rootless mode: overlays with `userxattr`, no cgroups.
"""
import os
import subprocess

from services import wait_until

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


class EmulatingBuildKit:
    def __init__(self, programs, directory):
        self.buildkitd, buildctl = programs
        self.directory = directory
        self.address = f'unix://{directory}/socket'
        self.buildctl = [buildctl, '--addr', self.address]

    def __enter__(self):
        handlers = [path for path in HANDLERS if os.path.exists(path)]
        if not handlers:
            raise SystemExit('QEMU is missing: apt-get install qemu-user-static')
        os.makedirs(self.directory)
        daemon = [self.buildkitd, f'--root={self.directory}/data', f'--addr={self.address}', '--rootless',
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
        return subprocess.check_output([self.buildkitd, '--version'], text=True).strip()

    def build_command(self, context, platforms, name, arguments=()):
        """Builds and pushes. Without provenance, an index has only the images."""
        return [*self.buildctl, 'build', '--progress=plain', '--frontend=dockerfile.v0', f'--local=context={context}',
                f'--local=dockerfile={context}', f'--opt=platform={",".join(platforms)}',
                *[f'--opt=build-arg:{key}={value}' for key, value in arguments], f'--output=type=image,name={name},push=true']

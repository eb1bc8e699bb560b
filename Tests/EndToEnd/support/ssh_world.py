"""OpenSSH's server and agent, and a project that uses them."""
import os
import re
import socket
import subprocess
from pathlib import Path

from mesh_world import NET, within
from services import free_port, wait_until
from world import SHELL, busybox, image, need, werf

CALLER = 4242
# In a step: prints `keys: COMMENT…`, and then what the server's shell prints.
LOGIN = """#!/bin/sh
echo keys: $(ssh-add -L | cut -d' ' -f3) for $(id -u)
exec ssh {options} -o UserKnownHostsFile=/known_hosts -p {port} git@{host} 'echo logged in $((6 * 7))'
"""
OPTIONS = '-F /dev/null -o BatchMode=yes -o IdentityFile=none -o HostKeyAlias=server'
BASE = SHELL + 'COPY --chmod=755 root/ /\n'


class Server:
    """An sshd that lets in the keys that `key` makes, as `git`. It replaces /etc/passwd in the test's mount namespace."""

    def __init__(self, world, mesh=None):
        sshd = need('/usr/sbin/sshd', 'ssh', 'ssh-agent', 'ssh-add', 'ssh-keygen')[0]
        self.world, self.directory, self.processes = world, Path(world.path('ssh')), []
        self.host, self.port = f'{NET}.1' if mesh else '127.0.0.1', free_port()
        self.directory.mkdir()
        world.services.append(self)
        self.known_hosts = self.directory / 'known_hosts'
        self.known_hosts.write_text('server ' + Path(self.key('host', authorized=False) + '.pub').read_text())
        passwd = self.directory / 'passwd'
        passwd.write_text(f'root:x:0:0::{self.directory}:/bin/sh\ngit:*:0:0::{self.directory}:/bin/sh\n'
                          f'sshd:x:100:65534::/run/sshd:/bin/false\ncaller:x:{CALLER}:{CALLER}::{world.path("caller")}:/bin/sh\n')
        subprocess.run(['mount', '--bind', passwd, '/etc/passwd'], check=True)
        world.mounts.add('/etc/passwd')
        os.makedirs('/run/sshd', mode=0o755, exist_ok=True)
        config = self.directory / 'config'
        config.write_text(f'ListenAddress {self.host}:{self.port}\nHostKey {self.directory}/host\nPidFile none\nStrictModes no\n'
                          f'AuthorizedKeysFile {self.directory}/authorized\nAuthenticationMethods publickey\n'
                          'PermitRootLogin yes\nKexAlgorithms curve25519-sha256\n')
        self.spawn([*(mesh.inside('hub') if mesh else []), sshd, '-D', '-e', '-f', config])
        wait_until((lambda: within(mesh.hub, self.listens)) if mesh else self.listens, 'sshd listens')

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex((self.host, self.port)) == 0

    def spawn(self, command):
        with open(self.directory / 'log', 'ab') as log:
            self.processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log))

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()

    def key(self, name, passphrase='', path=None, authorized=True):
        """The path of a new key whose comment is `name`."""
        path = Path(path or self.directory / name)
        path.parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(['ssh-keygen', '-q', '-t', 'ed25519', '-a', '1', '-C', name, '-N', passphrase, '-f', path], check=True)
        if authorized:
            with open(self.directory / 'authorized', 'a') as file:
                file.write(Path(f'{path}.pub').read_text())
        return str(path)

    def agent(self, name, *constraints):
        """The environment of a running agent with one new key."""
        variables = {'SSH_AUTH_SOCK': str(self.directory / f'{name}.sock')}
        self.spawn(['ssh-agent', '-D', '-a', variables['SSH_AUTH_SOCK']])
        wait_until(lambda: ssh_add(variables, '-l').returncode == 1, 'ssh-agent answers')
        assert ssh_add(variables, *constraints, self.key(name)).returncode == 0
        return variables

    def project(self, dockerfile, *images, **more):
        """`BASE` has ssh, ssh-add and `log-in`, and no key."""
        programs = need('ssh', 'ssh-add')
        listed = subprocess.run(['ldd', *programs], capture_output=True, text=True, check=True).stdout
        root = {f'root{path}': Path(path).read_bytes() for path in re.findall(r'(/\S+) \(0x', listed)}
        root |= {f'root/bin/{os.path.basename(path)}': Path(path).read_bytes() for path in programs}
        return self.world.project({
            **root, 'root/bin/log-in': LOGIN.format(options=OPTIONS, host=self.host, port=self.port),
            'root/known_hosts': self.known_hosts.read_text(),
            'root/etc/passwd': 'root:x:0:0::/:/bin/sh\napp:x:1000:1000::/:/bin/sh\n',
            'busybox': busybox(), 'Dockerfile': BASE + dockerfile, 'Base': BASE, 'werf.yaml': werf(*images)}, **more)


def ssh_add(variables, *arguments):
    return subprocess.run([need('ssh-add'), *arguments], env=variables, capture_output=True, text=True)


def logged_in(run, keys, user=0):
    assert f'keys: {keys} for {user}' in run.all and 'logged in 42' in run.all, run


def stapel(commands='[log-in]', **more):
    lines = ['image: shell', 'from: base', f'shell: {{setup: {commands}}}', *[f'{key}: {value}' for key, value in more.items()]]
    return image('base', dockerfile='Base', final=False), '\n'.join(lines)


def remote_project(world, url, commit):
    mapping = f'git: [{{url: "{url}", commit: {commit}, add: /, to: /lib}}]'
    return world.project({'werf.yaml': werf(f'image: app\nfrom: scratch\n{mapping}')})

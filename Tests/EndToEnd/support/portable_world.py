"""A CI image with busybox and git only, and a registry that it reaches by name, over TLS."""
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from world import BUSYBOX, busybox, finish, need

from support.cluster_dns import ClusterDNS
from support.programs import output
from support.tunnels import Front, certificate

USER = '1001:1001'
REGISTRY = 'registry.test'
# With all that the loader reads as a separator or a variable.
PLACE = '/job/my tools:1;$LIB'
# git's libraries are where no other program finds them.
GIT = '''#!/bin/sh
env >>/job/git-environment
unset LD_PRELOAD
exec /git/ld-linux* --library-path /git /git/git "$@"
'''
ENTER = f'mount --rbind /dev "$1/dev"; mount --rbind /proc "$1/proc"; exec chroot --userspec={USER} --groups= "$@"'


class BareRoot:
    """Its user has no entry in /etc/passwd, and writes only to /job and /tmp."""

    def __init__(self, world, name):
        self.world, self.folder = world, Path(world.path(name))
        for folder in ('bin', 'dev', 'proc', 'git', 'job', 'tmp'):
            (self.folder / folder).mkdir(parents=True)
        self.write('/bin/busybox', busybox())
        for applet in set(output(BUSYBOX, '--list').split()) - {'busybox'}:
            self.path(f'/bin/{applet}').symlink_to('busybox')
        for path in (need('git'), *re.findall(r'(/\S+) \(0x', output('ldd', need('git')))):
            shutil.copy(path, self.path('/git'))
        self.write('/bin/git', GIT)
        self.path('/bin/weft').symlink_to(f'..{PLACE}/bin/weft')

    def path(self, inner):
        return self.folder / inner.lstrip('/')

    def write(self, inner, content):
        path = self.path(inner)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        path.chmod(0o755)

    def link_tree(self, source, inner):
        shutil.copytree(source, self.path(inner), copy_function=os.link)

    def start(self, script, **variables):
        output('chown', '-R', USER, str(self.path('/job')), str(self.path('/tmp')))
        words = [f'{name}={value}' for name, value in {'PATH': '/bin', 'HOME': '/job', **variables}.items()]
        return subprocess.Popen(
            [*self.world.prefix, 'unshare', '--mount', 'sh', '-ec', ENTER, 'sh', self.folder,
             '/bin/env', '-i', *words, 'sh', '-ec', script],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors='replace')

    def run(self, script, **variables):
        return finish(self.start(script, **variables))


class RegistryDNS(ClusterDNS):
    ADDRESS = '127.0.0.2'

    def __init__(self, world):
        super().__init__(None, self.ADDRESS)
        world.services.append(self)

    def addresses(self, labels):
        return ['127.0.0.1'] if labels == REGISTRY.split('.') else []


def registry_with_tls(world):
    """The registry, its name and port with TLS, and the text of its CA."""
    registry = world.registry()
    path = Path(registry.folder, 'config.yml')
    config = json.loads(path.read_text())
    config['http']['relativeurls'] = True
    path.write_text(json.dumps(config))
    registry.stop()
    registry.start()
    authority = certificate(world, 'authority')
    front = Front(world, certificate(world, 'registry', authority, f'DNS:{REGISTRY}'), registry.port)
    return registry, f'{REGISTRY}:{front.port}', Path(authority).read_text()

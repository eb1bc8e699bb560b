"""A pod with `hostUsers: false` under runc, with the OCI spec that a kubelet and containerd 2 would derive from it.

The host's /usr stands in for the node image.
"""
import ctypes
import json
import os
import re
import subprocess
from pathlib import Path

from mesh_world import CRASH, NET, ip
from services import Deadline, wait_until
from world import need

from support.programs import attempt, output

ID_COUNT = 65536
DEFAULT_CAPABILITIES = ('AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE',
                        'NET_RAW', 'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT')
MASKS = {'maskedPaths': ['/proc/acpi', '/proc/kcore', '/proc/keys', '/proc/timer_list', '/sys/firmware'],
         'readonlyPaths': ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger']}
KERNEL_MOUNTS = (
    ('/proc', 'proc', 'nosuid,noexec,nodev'), ('/dev', 'tmpfs', 'nosuid,mode=755,size=65536k'),
    ('/dev/pts', 'devpts', 'nosuid,noexec,newinstance,ptmxmode=0666,mode=0620,gid=5'),
    ('/dev/shm', 'tmpfs', 'nosuid,noexec,nodev,mode=1777,size=65536k'), ('/dev/mqueue', 'mqueue', 'nosuid,noexec,nodev'),
    ('/sys', 'sysfs', 'nosuid,noexec,nodev,ro'), ('/sys/fs/cgroup', 'cgroup2', 'nosuid,noexec,nodev,ro'))
TUN = {'type': 'c', 'major': 10, 'minor': 200}
# The same on all architectures.
OPEN_TREE, MOVE_MOUNT, MOUNT_SETATTR = 428, 429, 442
AT_FDCWD, AT_EMPTY_PATH, OPEN_TREE_CLONE, MOVE_MOUNT_F_EMPTY_PATH, MOUNT_ATTR_IDMAP = -100, 0x1000, 1, 4, 0x100000


def system_call(*arguments):
    words = [ctypes.c_long(each) if isinstance(each, int) else each for each in arguments]
    result = ctypes.CDLL(None, use_errno=True).syscall(*words)
    assert result >= 0, f'system call {arguments[0]}: {os.strerror(ctypes.get_errno())}'
    return result


def mount_id_mapped(source, target, first_id):
    """runc does this itself only from version 1.2."""
    command = ['unshare', '--user', 'sh', '-c', 'echo; read _']
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        for name in ('uid_map', 'gid_map'):
            Path(f'/proc/{holder.pid}/{name}').write_text(f'0 {first_id} {ID_COUNT}')
        namespace = os.open(f'/proc/{holder.pid}/ns/user', os.O_RDONLY)
    tree = system_call(OPEN_TREE, AT_FDCWD, bytes(source), OPEN_TREE_CLONE)
    attributes = (ctypes.c_uint64 * 4)(MOUNT_ATTR_IDMAP, 0, 0, namespace)
    system_call(MOUNT_SETATTR, tree, b'', AT_EMPTY_PATH, attributes, ctypes.sizeof(attributes))
    system_call(MOVE_MOUNT, tree, b'', AT_FDCWD, bytes(target), MOVE_MOUNT_F_EMPTY_PATH)
    os.close(tree)
    os.close(namespace)


def bind(source, target, is_read_only=True):
    return {'destination': target, 'type': 'bind', 'source': str(source), 'options': ['rbind', 'ro' if is_read_only else 'rw']}


class Pod:
    """On the network of `hosts`. `secrets` has the keys of each Secret."""

    def __init__(self, hosts, name, template, secrets):
        assert template['spec']['hostUsers'] is False and 'securityContext' not in template['spec'], template
        self.world, self.network, self.name, self.template = hosts.world, hosts.network, name, template
        [self.container] = template['spec']['containers']
        self.address, self.folder = self.network.plug(name), Path(self.world.path('pods', name))
        self.id, self.runc = f'{self.network.tag}-{name}', [need('runc'), f'--root={self.folder}/state']
        self.files, self.mapped = self.folder / 'files', self.folder / 'mapped'
        self.mapped.mkdir(parents=True)
        os.chmod(self.world.folder, 0o711)
        self.write_root()
        for volume in template['spec']['volumes']:
            self.write_volume(volume, secrets)
        self.world.services.append(self)

    def write_root(self):
        root = self.files / 'root'
        for name in ('etc', 'root', 'run', 'tmp'):
            (root / name).mkdir(parents=True)
        for name in ('bin', 'sbin', 'lib', 'lib64'):
            (root / name).symlink_to(f'usr/{name}')
        (root / 'etc/passwd').write_text('root:x:0:0::/root:/bin/sh\n')
        (root / 'etc/resolv.conf').write_text(f'nameserver {NET}.1\n')
        (root / 'etc/hosts').write_text(f'127.0.0.1 localhost\n{self.address} {self.name}\n')

    def write_volume(self, volume, secrets):
        folder = self.files / volume['name']
        folder.mkdir()
        folder.chmod(0o777)
        for item in volume.get('downwardAPI', {}).get('items', []):
            (folder / item['path']).write_text(self.field(item))
        for item in volume.get('secret', {}).get('items', []):
            (folder / item['path']).write_text(secrets[volume['secret']['secretName']][item['key']])
            (folder / item['path']).chmod(volume['secret']['defaultMode'])

    def field(self, source):
        path = source['fieldRef']['fieldPath']
        if annotation := re.fullmatch(r"metadata\.annotations\['(.*)'\]", path):
            return self.template['metadata']['annotations'][annotation[1]]
        return {'metadata.name': self.name, 'status.podIP': self.address}[path]

    def process(self, context):
        asked = context.get('capabilities', {})
        kept = set() if 'ALL' in asked.get('drop', []) else set(DEFAULT_CAPABILITIES) - set(asked.get('drop', []))
        capabilities = [f'CAP_{name}' for name in sorted(kept | set(asked.get('add', [])))]
        variables = [f'{each["name"]}={each["value"] if "value" in each else self.field(each["valueFrom"])}'
                     for each in self.container['env']]
        return {'args': [need('tini'), '--', 'weft', 'node', '--from-env'], 'cwd': '/', 'user': {'uid': 0, 'gid': 0},
                'env': ['PATH=/opt/bin:/usr/sbin:/usr/bin', 'LANG=C.UTF-8', *variables],
                'capabilities': dict.fromkeys(('bounding', 'effective', 'permitted'), capabilities),
                'noNewPrivileges': context.get('allowPrivilegeEscalation') is False}

    def spec(self, first_id):
        context = self.container['securityContext']
        assert context.keys() <= {'capabilities', 'procMount', 'allowPrivilegeEscalation'}, f'not translated: {context}'
        mounts = [{'destination': path, 'type': kind, 'source': kind, 'options': options.split(',')}
                  for path, kind, options in KERNEL_MOUNTS]
        mounts += [bind('/usr', '/usr'), bind(self.folder / 'weft', '/opt/bin/weft')]
        mounts += [bind(self.mapped / each['name'], each['mountPath'], each.get('readOnly'))
                   for each in self.container['volumeMounts']]
        devices = [{'allow': False, 'access': 'rwm'}]
        # Stands in for a device plugin.
        if any(name.endswith('/tun') for name in self.container['resources']['limits']):
            os.mknod(self.folder / 'tun', 0o20000, os.makedev(TUN['major'], TUN['minor']))
            (self.folder / 'tun').chmod(0o666)
            mounts.append(bind(self.folder / 'tun', '/dev/net/tun', False))
            devices.append({'allow': True, 'access': 'rw', **TUN})
        ids = [{'containerID': 0, 'hostID': first_id, 'size': ID_COUNT}]
        return {'ociVersion': '1.0.2', 'hostname': self.name, 'root': {'path': str(self.mapped / 'root')}, 'mounts': mounts,
                'process': self.process(context),
                'linux': {'namespaces': [{'type': kind} for kind in ('user', 'mount', 'pid', 'network', 'ipc', 'uts', 'cgroup')],
                          'uidMappings': ids, 'gidMappings': ids, 'cgroupsPath': self.id, 'resources': {'devices': devices},
                          **({} if context.get('procMount') == 'Unmasked' else MASKS)}}

    def start(self):
        first_id = ID_COUNT * self.world.random.randrange(100, 1000)
        mount_id_mapped(self.files, self.mapped, first_id)
        # The binary may be in a directory that only the host's root enters.
        (self.folder / 'weft').touch()
        output('mount', '--bind', self.world.program, str(self.folder / 'weft'))
        self.world.mounts |= {str(self.mapped), str(self.folder / 'weft')}
        (self.folder / 'config.json').write_text(json.dumps(self.spec(first_id)))
        with (self.folder / 'log').open('w') as log:
            code = subprocess.call([*self.runc, 'create', f'--bundle={self.folder}', self.id],
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        assert code == 0, self.log
        process = str(self.state()['pid'])
        ip('-n', self.network.space(self.name), 'link', 'set', 'eth0', 'netns', process)
        for command in ('link set eth0 up', f'address add {self.address}/24 dev eth0', f'route add default via {NET}.1'):
            output('nsenter', '--net', f'--target={process}', 'ip', *command.split())
        output(*self.runc, 'start', self.id)
        return self

    def wait(self, condition, what):
        try:
            wait_until(condition, f'the pod {self.name} {what}', pause=0.2)
        except Deadline as error:
            raise AssertionError(f'{error}: {self.probe()}\n{self.log}') from error

    def wait_ready(self):
        self.wait(lambda: not self.is_running or self.probe().code == 0, 'is ready')
        assert self.is_running, self.log

    def wait_ended(self):
        self.wait(lambda: not self.is_running, 'has ended')

    def state(self):
        return json.loads(output(*self.runc, 'state', self.id))

    @property
    def is_running(self):
        return self.state()['status'] == 'running'

    @property
    def log(self):
        return (self.folder / 'log').read_text()

    def probe(self):
        """The answer to its readiness probe."""
        asked = self.container['readinessProbe']['httpGet']
        [port] = (each['containerPort'] for each in self.container['ports'] if each['name'] == asked['port'])
        return attempt(*self.network.inside('me'), 'curl', '-sS', '--fail-with-body', f'http://{self.address}:{port}{asked["path"]}')

    def terminate(self):
        output(*self.runc, 'kill', self.id, 'TERM')
        self.wait_ended()

    def crashes(self):
        return [f'the pod {self.name} crashed: {self.log[-2000:]}'] if CRASH.search(self.log) else []

    def stop(self):
        attempt(*self.runc, 'delete', '--force', self.id)

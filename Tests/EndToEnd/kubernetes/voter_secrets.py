"""The chart's voters as processes beside a real API server: whatever is lost, there is one CA and one ledger."""
import base64
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from mesh_world import built_by, ip, within
from nodes.mesh_join import NOBODY, as_nobody, shop
from nodes.node_environment import SECONDS_MAX, Containers
from services import wait_until
from support.chart_world import API_SERVICE, PodCluster, Release
from tiers import slow

# More memory than the voters have.
CLASSES = "classes: [{name: default, publish: ['**'], memory: 512MiB}, {name: review}]\n"
NAMES = ['v-0', 'v-1', 'v-2']
# Arguments: the hosts file, the service account's directory, and the command.
POD = '''mount --bind "$0" /etc/hosts; mount -t tmpfs none /run; mkdir -p /run/secrets/kubernetes.io
ln -s "$1" /run/secrets/kubernetes.io/serviceaccount; shift; exec "$@"'''


class HubCluster(PodCluster):
    def __init__(self, world, hub):
        self.hub = hub
        ip('-n', hub, 'addr', 'add', API_SERVICE, 'dev', 'lo')
        within(hub, lambda: PodCluster.__init__(self, world))

    def restart_api(self, *arguments):
        self.api_process.kill()
        self.api_process.wait()
        within(self.hub, lambda: self.start_api(*arguments))

    def ask(self, *request):
        return within(self.hub, lambda: PodCluster.ask(self, *request))


class Voters(Containers):
    def __init__(self, world):
        super().__init__(world)
        self.cluster = HubCluster(world, self.network.hub)
        self.release = Release(world, self.cluster, namespace='default')
        for suffix in ('ca', 'worker', 'ci'):
            self.cluster.call('POST', self.release.path('secrets'), {'metadata': {'name': f'weft-{suffix}'}})
        self.addresses |= {name: self.network.plug(name) for name in NAMES}
        account = Path(world.path('account'))
        account.mkdir()
        (account / 'hosts').write_text(''.join(f'{self.addresses[name]} {name}.weft.test\n' for name in NAMES))
        (account / 'token').write_text('admin')
        (account / 'namespace').write_text('default')
        (account / 'voter.yaml').write_text('capacity: {slots: 0, reserve: 1MiB, memory: 64MiB}\n' + CLASSES)
        shutil.copy(f'{self.cluster.folder}/own.pem', account / 'ca.crt')
        self.account, self.nobody = account, as_nobody(world)[0]
        self.pod = ['unshare', '-m', 'sh', '-ec', POD, account / 'hosts', account]

    def start_voters(self, *names, among=NAMES, **variables):
        api = {'KUBERNETES_SERVICE_HOST': API_SERVICE, 'KUBERNETES_SERVICE_PORT': self.cluster.server.rpartition(':')[2]}
        for name in names:
            self.directory(name).mkdir(parents=True, exist_ok=True)
            os.chown(self.directory(name), NOBODY, NOBODY)
            self.launch(
                name, [*self.pod, *self.nobody['prefix']], self.nobody['program'], {**api, 'HOME': self.nobody['HOME']},
                VOTERS=','.join(f'{each}.weft.test' for each in among), SECRETS='weft', SERVER_CLASSES='default,review',
                CLIENT_ADDRESS=f'{self.addresses["v-0"]}:5090', EXTRA_CONFIG=self.account / 'voter.yaml', **variables)

    def ask(self, *words, via='v-0'):
        return self.run(via, 'mesh', *words, prefix=self.pod, WEFT_NODE_DIR=str(self.directory(via)), WEFT_MESH='')

    def health(self, name):
        return self.run(name, '-s', '-w', '%{http_code}', 'http://127.0.0.1:5070/health/ledger', program='curl').output

    def wait_ready(self, *names):
        for name in names:
            self.wait_log(name, 'is up')
        wait_until(lambda: all(self.health(name).endswith('200') for name in names), f'{names} are ready', SECONDS_MAX, 0.3)

    def lose(self, *names):
        self.kill(*names)
        for name in names:
            shutil.rmtree(self.directory(name))

    def empty(self, suffix):
        self.cluster.call('PATCH', self.release.path(f'secrets/weft-{suffix}'), {'data': None})

    def start_worker(self):
        self.up('w', prefix=self.pod, JOIN='v-0.weft.test', TOKEN=self.release.secret('worker')['token'])
        self.wait_alive('w', 'w')


def classes_of(identity):
    pem = json.loads(base64.b64decode(identity.partition('.')[2]))['certificate']
    shown = subprocess.run(['openssl', 'x509', '-noout', '-ext', 'subjectAltName'], input=pem, capture_output=True,
                           text=True, check=True)
    return re.findall(r'class/(\w+)', shown.stdout)


@slow
def test_no_loss_makes_a_second_ca_or_ledger(world):
    voters = Voters(world)
    secret, registry, ours = voters.release.secret, voters.network.registry(), shop(world)

    def publish(word):
        """The repo's mark of the ledger: a client refuses another one."""
        ours.write({'Dockerfile': f'FROM scratch\nCOPY werf.yaml /{word}\n'})
        ours.commit()
        run = world.build(ours, f'--repo={registry.host}/shop', '--insecure-registry', '--require-mesh')
        assert set(built_by(run)) == {'w'}, run
        return [tag for tag in registry.tags('shop') if tag.startswith('weft-ledger-')]

    voters.start_voters('v-0', among=NAMES[:1])
    voters.wait_ready('v-0')
    voters.start_voters('v-1', 'v-2')
    voters.wait_ready(*NAMES)
    authority, token = secret('ca'), secret('worker')
    world.variables |= {'WEFT_MESH_IDENTITY': secret('ci')['identity'], 'WEFT_MESH': ''}
    voters.start_worker()
    assert 'memory: 512MiB' in (voters.directory('w') / 'node.yaml').read_text()
    [mark] = publish('first')
    wait_until(lambda: 'server' in secret('ci'), "the servers' identity", SECONDS_MAX, 0.3)
    assert classes_of(secret('ci')['identity']) == ['default'] and classes_of(secret('ci')['server']) == ['default', 'review']
    logs = ''.join(map(voters.log, NAMES))
    assert 'PRIVATE KEY' not in logs and token['token'][-32:] not in logs and 'weft-identity' not in logs
    voters.empty('worker')
    wait_until(lambda: secret('worker'), 'a new token', SECONDS_MAX, 0.5)
    [valid] = json.loads(voters.ask('token', 'list', '--json').output)
    assert valid['id'] == secret('worker')['id'] != token['id']

    # The first voter's volume and the Secret are lost while the others are down.
    voters.kill('v-1', 'v-2')
    voters.lose('v-0')
    voters.empty('ca')
    voters.start_voters('v-0')
    voters.wait_log('v-0', 'waiting for v-1, v-2')
    voters.start_voters('v-1', 'v-2')
    voters.wait_ready(*NAMES)
    assert secret('ca') == authority and publish('second') == [mark]

    voters.lose('v-2')
    voters.start_voters('v-2')
    voters.wait_ready(*NAMES)
    assert len(json.loads(voters.ask('voter', '--json').output)) == 3
    assert voters.ask('ledger', 'save', world.path('backup')).code == 0

    voters.lose(*NAMES)
    voters.start_voters(*NAMES)
    for name in NAMES:
        voters.wait_log(name, 'run `weft mesh ledger restore`')
    assert voters.health('v-0') == 'lost\n503' and secret('ca') == authority
    restored = voters.ask('ledger', 'restore', world.path('backup'))
    assert restored.code == 0, restored
    voters.wait_ready(*NAMES)
    voters.wait_alive('w', 'w')
    publish('third')

    # A restart does not need the API server.
    voters.cluster.stop()
    voters.kill('v-1')
    voters.start_voters('v-1')
    voters.wait_ready('v-1')

"""The chart's voters as processes beside a real API server."""
import os
import shutil
from pathlib import Path

from mesh_world import ip, within
from services import wait_until

from support.chart_world import API_SERVICE, CHART, IMAGE, PodCluster, Release, authority_hash, helm, need_from_conda, templates
from support.joined_hosts import NOBODY, as_nobody
from support.node_containers import SECONDS_MAX, Containers

# More memory than the voters have.
CLASSES = "classes: [{name: default, publish: ['**'], memory: 512MiB}, {name: review}]\n"
NAMES = ['v-0', 'v-1', 'v-2']
# Arguments: the hosts file, the service account's directory, and the command.
POD = '''mount --bind "$0" /etc/hosts; mount -t tmpfs none /run; mkdir -p /run/secrets/kubernetes.io
ln -s "$1" /run/secrets/kubernetes.io/serviceaccount; shift; exec "$@"'''
ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'
RULES = [{'class': 'default', 'claims': {'namespace': 'ci'}}]
OWN_CLUSTER = {'kind': 'kubernetes', 'rules': RULES}
BUILDX = {'enabled': True, 'tlsSecret': 'served'}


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


def render(world, **values):
    need_from_conda('helm')
    return helm(world, 'template', 'weft', CHART, '--namespace=builds', values={'image': IMAGE, **values})


class LoginVoters(Voters):
    """With the config and the service account that the chart gives them. `url` is a second issuer at the same server."""

    def __init__(self, world):
        super().__init__(world)
        self.url = self.cluster.server.replace('127.0.0.1', API_SERVICE)
        self.installed = self.values() | {
            'image': IMAGE, 'config': {'capacity': {'reserve': '1MiB'}, 'administrators': [f'node:{name}' for name in NAMES]}}
        within(self.network.hub, lambda: self.release.helm(
            'install', CHART, '--take-ownership', '--no-hooks', values=self.installed))
        (self.account / 'voter.yaml').write_text(templates(self.release)['weft-voter']['metadata']['annotations']['weft/config'])
        (self.account / 'token').write_text(self.account_token('default', 'weft-voter'))
        self.start_voters(*NAMES, POLICY_SECRET='true')
        self.wait_ready(*NAMES)
        self.start_worker()
        self.audience = authority_hash(self.ok('me', 'ca', 'show', self.directory('v-0') / 'authority.pem').output)

    def values(self):
        return {'login': {'issuers': [OWN_CLUSTER, {
            'kind': 'kubernetes', 'url': self.url, 'authority': f'{ACCOUNT}/ca.crt', 'tokenFile': f'{ACCOUNT}/token',
            'rules': [{**RULES[0], 'name': 'other'}]}]}}

    def account_token(self, namespace, account, *audiences):
        accounts = f'/api/v1/namespaces/{namespace}/serviceaccounts'
        # Either may exist.
        self.cluster.ask('POST', '/api/v1/namespaces', {'metadata': {'name': namespace}})
        self.cluster.ask('POST', accounts, {'metadata': {'name': account}})
        return self.cluster.call('POST', f'{accounts}/{account}/token', {'spec': {'audiences': audiences}})['status']['token']

    def job_token(self, account):
        return self.account_token('ci', account, self.audience)

    def job_variables(self, token):
        return {'WEFT_MESH': '', 'WEFT_MESH_CA': self.audience, 'WEFT_OIDC_TOKEN': token,
                'WEFT_MESH_JOIN': ','.join(f'{self.addresses[name]}:5090' for name in NAMES)}

    def log_in(self, token, says, code=0):
        run = self.run('me', 'mesh', 'login', **self.job_variables(token))
        assert run.code == code and says in run.all, run
        assert token.rpartition('.')[2] not in run.all + ''.join(map(self.log, NAMES))

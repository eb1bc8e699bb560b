"""The chart's values for logins, and voters that run with them and have a real API server as issuer (Chart.md#ci-jobs)."""
import base64
import json

from hosts.packaging import output
from images import files, sha256
from kubernetes_locks import ISSUER
from mesh_world import built_by, within
from nodes.thin_clients import small
from support.chart_world import API_SERVICE, CHART, authority_hash, helm, need_from_conda, parse_yaml
from tiers import slow
from world import finish

from kubernetes.chart import IMAGE, ODD, templates
from kubernetes.voter_secrets import NAMES, Voters

ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'
RULES = [{'class': 'default', 'claims': {'namespace': 'ci'}}]
OWN_CLUSTER = {'kind': 'kubernetes', 'rules': RULES}
BUILDX = {'enabled': True, 'tlsSecret': 'served'}


def render(world, **values):
    need_from_conda('helm')
    return helm(world, 'template', 'weft', CHART, '--namespace=builds', values={'image': IMAGE, **values})


def voter_of(world, **values):
    """The voters' pod, the text of their config, and its `login`."""
    run = render(world, **values)
    assert run.code == 0, run
    [text] = (each for each in run.output.split('---\n') if 'login' in each)
    [voters] = parse_yaml(world, [text])
    pod = voters['spec']['template']
    config = pod['metadata']['annotations']['weft/config']
    assert voters['kind'] == 'StatefulSet'
    return pod['spec'], config, parse_yaml(world, [config])[0]['login']


def test_only_voters_get_issuers_and_builders(world):
    rules = [{'class': 'ci', 'claims': {'project_id': 1234567890, 'ref_protected': True, 'ref': [ODD, '*']}, 'lifetime': '90m',
              'scope': 'protected'}]
    private = {'kind': 'gitlab', 'url': 'https://localhost:1', 'authority': {'configMap': 'cas', 'key': 'a.pem'}, 'rules': rules}
    other = {'class': 'review', 'address': 'localhost:2', 'authority': '/own/ca.pem'}
    pod, config, login = voter_of(world, login={'issuers': [OWN_CLUSTER, private], 'builders': [other]}, ci={'class': 'ci'},
                                  buildx={**BUILDX, 'address': 'localhost:3', 'authority': {'secret': 'served'}})
    volume, mount = pod['volumes'][-1], pod['containers'][0]['volumeMounts'][-1]
    paths = {(kind, source['name'], item['key'], source['optional']): f'{mount["mountPath"]}/{item["path"]}'
             for each in volume['projected']['sources'] for kind, source in each.items() for item in source['items']}
    assert volume['name'] == mount['name'] and len(set(paths.values())) == 2 and 'project_id: 1234567890\n' in config, config
    assert login == {
        'issuers': [OWN_CLUSTER, {**private, 'authority': paths['configMap', 'cas', 'a.pem', False]}],
        'builders': [{'class': 'ci', 'address': 'localhost:3', 'authority': paths['secret', 'served', 'ca.crt', True]}, other]}


def test_the_servers_get_an_identity_of_several_classes(world):
    other = {'address': 'localhost:2'}
    values = {'login': {'issuers': [OWN_CLUSTER], 'builders': [other]},
              'buildx': {**BUILDX, 'address': 'localhost:3', 'classes': ['review', 'ci']}}
    pod, _, login = voter_of(world, **values)
    assert login['builders'] == [{'class': 'review', 'address': 'localhost:3'}, {'class': 'ci', 'address': 'localhost:3'}, other]
    assert {'name': 'WEFT_NODE_SERVER_CLASSES', 'value': 'review,ci'} in pod['containers'][0]['env']
    assert '{key: server, path: identity}' in render(world, **values).output
    assert '{key: identity, path: identity}' in render(world, buildx=BUILDX).output


def test_released_values_need_no_new_key(world):
    """As with --reuse-values, which hides the defaults of new keys."""
    released = {**BUILDX, 'address': None, 'authority': None}
    run = render(world, login=None, buildx=released)
    assert run.code == 0 and 'login' not in run.output and run.output == render(world, buildx=BUILDX).output, run
    *_, login = voter_of(world, login={'issuers': [OWN_CLUSTER], 'builders': None}, buildx=released)
    assert login['builders'] == [{'class': 'default', 'address': 'weft-buildx.builds.svc.cluster.local:7411'}]


def test_bad_values_are_refused(world):
    def issuer(**keys):
        return {'login': {'issuers': [{**OWN_CLUSTER, **keys}]}}
    twice = {'issuers': [OWN_CLUSTER], 'builders': [{'class': 'default', 'address': 'localhost:1'}]}
    for values, says in (
            (issuer(kind='gitlab'), "'url'"), (issuer(rules=[{'class': 'ci', 'claims': {}}]), '/rules/0/claims'),
            (issuer(rules=[{**RULES[0], 'scope': 'all'}]), '/rules/0/scope'),
            (issuer(authority={'key': 'ca.crt'}), '/issuers/0/authority'), ({'config': issuer()}, 'config.login is set by'),
            ({'buildx': {'authority': {'secret': 'served', 'key': 'tls.key'}}}, '/buildx/authority/key'),
            ({'buildx': BUILDX, 'login': twice}, 'use buildx.address')):
        run = render(world, **values)
        assert run.code == 1 and says in run.errors, f'{values}: {run}'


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


def algorithm(token):
    return json.loads(base64.urlsafe_b64decode(token.partition('.')[0] + '=='))['alg']


@slow
def test_service_accounts_log_in_at_any_voter(world):
    need_from_conda('helm')
    voters = LoginVoters(world)
    cluster, registry, ours = voters.cluster, voters.network.registry(), small(world, 'RUN echo built >/word\n')

    def build_at_once(*accounts):
        started = [world.start(ours, 'build', f'--repo={registry.host}/{account}', '--insecure-registry', '--require-mesh',
                               '--add-custom-tag=last', store=world.path(f'{account}-store'), home=world.path(f'{account}-home'),
                               env=voters.job_variables(voters.job_token(account))) for account in accounts]
        for account, run in zip(accounts, map(finish, started), strict=True):
            assert run.code == 0 and f'Logged in as kubernetes.ci.{account} of class default' in run.errors, run
            assert set(built_by(run)) <= {'w'}, run
            assert 'sha256:' + files(registry, account, 'last')['word'][-1] == sha256(b'built\n')

    build_at_once('one', 'two', 'three')
    voters.log_in(voters.account_token('guests', 'one', voters.audience), '`namespace`', code=1)
    # The token that every pod has, for the API server.
    voters.log_in(voters.account_token('ci', 'one'), '`aud`', code=1)

    old, keys = voters.job_token('old'), [world.path('new.key'), f'{cluster.folder}/own.key']
    output('openssl', 'ecparam', '-genkey', '-noout', '-name', 'prime256v1', '-out', keys[0])
    cluster.restart_api([ISSUER], keys)
    new = voters.job_token('new')
    assert (algorithm(old), algorithm(new)) == ('RS256', 'ES256')
    voters.log_in(new, 'as kubernetes.ci.new ')
    voters.log_in(old, 'as kubernetes.ci.old ')

    voters.kill('v-0')
    build_at_once('four', 'five')
    cluster.restart_api([voters.url, ISSUER], keys, f'--service-account-jwks-uri={voters.url}/openid/v1/jwks')
    voters.log_in(voters.job_token('one'), 'as other.ci.one ')

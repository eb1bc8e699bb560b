"""Cleanup reads kubeconfigs as kubectl does, and scans each cluster of each file with its own login."""
import base64
import json
import os
import subprocess
import textwrap
from pathlib import Path
from urllib.parse import parse_qs

from kubernetes_locks import Cluster
from support.cluster_workloads import FaultyCluster, page, pod, workload
from support.tunnels import LOGIN, ConnectProxy, SocksProxy
from support.vendor_apis import Server, old_stage, project_without_history, reply
from tiers import long, slow

EXEC_API = 'client.authentication.k8s.io/v1'


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def config(cluster, user):
    """All configs have the same names."""
    return json.dumps({'current-context': 'admin', 'contexts': [{'name': 'admin', 'context': {'cluster': 'c', 'user': 'u'}}],
                       'clusters': [{'name': 'c', 'cluster': cluster}], 'users': [{'name': 'u', 'user': user}]}, indent='\t')


def plugin(world, name, *statuses, first='', **keys):
    """A user whose command gives the statuses in turn, and then the last. It adds each request to the file `NAME.log`."""
    lines = [json.dumps({'apiVersion': EXEC_API, 'kind': 'ExecCredential', 'status': status}) for status in statuses]
    Path(world.path(name + '.json')).write_text('\n'.join(lines))
    Path(world.path(name)).write_text(f'#!/bin/sh -e\n{first}\nprintenv KUBERNETES_EXEC_INFO >> "$0.log"\n'
                                      'head -n "$(wc -l < "$0.log")" "$0.json" | tail -n 1\n')
    os.chmod(world.path(name), 0o755)
    return {'exec': {'apiVersion': EXEC_API, 'command': './' + name, 'interactiveMode': 'IfAvailable', **keys}}


def requests_of(world, name):
    return [json.loads(line)['spec'] for line in Path(world.path(name + '.log')).read_text().splitlines()]


class Scans:
    def __init__(self, world):
        self.world, self.registry, self.project = world, world.registry(), project_without_history(world)
        self.repo = f'{self.registry.host}/shop'
        self.tags = {name: old_stage(self.registry, 'shop', name) for name in ('live', 'test', 'unused')}
        self.cleanup = ['cleanup', f'--repo={self.repo}']

    def flag(self, text, name='config'):
        Path(self.world.path(name)).write_bytes(text.encode())
        return '--kube-config=' + self.world.path(name)

    def kept(self, *flags, **variables):
        run = self.world.weft(self.project, *self.cleanup, '--dry-run', *flags, env=variables)
        return {name for name, tag in self.tags.items() if f'Would delete {self.repo}:{tag}' not in run.output}

    def stops(self, *flags, says):
        self.world.fails(self.project, *self.cleanup, *flags, says=says)
        assert self.registry.tags('shop') == sorted(self.tags.values())

    def mock(self, name):
        """A cluster that runs this stage, and records requests."""
        cluster = FaultyCluster(self.world, self.registry)
        item = {**pod('a', f'{self.repo}:{self.tags[name]}'), 'metadata': {'name': 'a', 'namespace': 'b'}}
        cluster.pods = lambda at: page(items=[item])
        return cluster


def sent(cluster, header='authorization'):
    return {request[2].get(header) for request in cluster.requests}


@slow
def test_the_forms_of_a_kubeconfig_against_a_real_cluster(world):
    cluster, scans = Cluster(world), Scans(world)
    cluster.change('POST', '/api/v1/namespaces', {'metadata': {'name': 'shop'}})
    cluster.change('POST', '/apis/apps/v1/namespaces/shop/deployments', workload('app', f'{scans.repo}:{scans.tags["live"]}'))
    pem, key = (Path(cluster.folder, name).read_text() for name in ('own.pem', 'own.key'))
    own, admin = {'server': cluster.server, 'certificate-authority': 'cluster/own.pem'}, {'token': 'admin'}
    hidden = {**own, 'server': cluster.server.replace('127.0.0.1', 'cluster.test'), 'tls-server-name': '127.0.0.1'}
    pair, socks = {'clientCertificateData': pem, 'clientKeyData': key}, SocksProxy(world)
    Path(world.path('token')).write_text('admin\r\n')
    yaml = f'''\
current-context: a
x: [&first {{server: "{cluster.server}/"}}, &second {{server: "https://127.0.0.1:1", insecure-skip-tls-verify: No}}]
contexts: [{{name: a, context: {{cluster: c, user: u, namespace: ~}}}}]
users: [{{name: u, user: {{token: old, token: admin, tokenFile: NULL, exec: null}}}}]
clusters:
- name: c
  cluster:
    server: overridden
    <<: [*first, *second]
'''
    wrapped = '    certificate-authority-data: |\n' + textwrap.indent(textwrap.fill(encoded(pem), 76), ' ' * 6) + '\n'
    extension = {'name': 'client.authentication.k8s.io/exec', 'extension': {'audience': 'true', 'more': [1, 0.5, True, None]}}
    behind = config({**hidden, 'proxy-url': f'http://{LOGIN}{ConnectProxy(world).host}'}, plugin(world, 'certificate', pair))
    for text in [
        yaml + '    insecure-skip-tls-verify: yes\n---\n', '\ufeff' + (yaml + wrapped).replace('\n', '\r\n'), behind,
        config({**own, 'proxy-url': f'socks5://{LOGIN}{socks.host}'}, {'tokenFile': 'token', 'token': 'old'}),
        config(own, {'tokenFile': 'missing', **admin}),
        config(own, {**admin, 'as': 'ci', 'as-uid': '2', 'as-groups': ['a', 'system:masters'],
                     'as-user-extra': {'example.com/a:b': ['c', 'd']}}),
        config({**own, 'extensions': [extension]}, plugin(
            world, 'info', admin, provideClusterInfo=True, args=['', 'null'], env=[{'name': 'A', 'value': 'b'}],
            first='test "$#$2$A" = 2nullb')),
        config(own, plugin(world, 'expiring', {**admin, 'expirationTimestamp': '2020-01-01T00:00:00Z'},
                           {**admin, 'expirationTimestamp': '2020-01-01T00:00:00.123456789+02:00'},
                           {**pair, 'expirationTimestamp': '2999-01-01T00:00:00Z'})),
        config(own, plugin(world, 'revoked', {'token': 'revoked'}, admin)),
    ]:
        assert scans.kept(scans.flag(text)) == {'live'}, text
    assert socks.targets and len(requests_of(world, 'expiring')) == 3 and len(requests_of(world, 'revoked')) == 2
    assert requests_of(world, 'certificate') == [{'interactive': False}]
    assert requests_of(world, 'info') == [{'interactive': False, 'cluster': {
        'server': cluster.server, 'certificate-authority-data': encoded(pem), 'config': extension['extension']}}]
    for user, says in [
        ({**admin, 'as': 'ci'}, '403'), ({**admin, 'as-groups': ['a']}, 'needs `as`'),
        (plugin(world, 'failing', first='echo session expired >&2; exit 3'), ['session expired', 'code 3']),
        (plugin(world, 'absent', command='absent', installHint='Install\nit.'), 'Install it.'),
        (plugin(world, 'half', {'clientCertificateData': pem}), 'with its key'),
        ({'auth-provider': {'name': 'gcp'}}, 'gke-gcloud-auth-plugin'),
    ]:
        scans.stops(scans.flag(config(own, user)), says=says)
    world.build(scans.project, f'--repo={scans.repo}', '--synchronization=kubernetes://werf-synchronization', scans.flag(behind))
    assert cluster.annotations() == {}


def test_clusters_that_share_their_names(world):
    scans = Scans(world)
    live, test = scans.mock('live'), scans.mock('test')
    first = config({'server': live.url}, {'token': 'own', 'as': 'ci', 'as-uid': '7', 'as-user-extra': {'a/b': ['c', 'd']}})
    second = config({'server': test.url}, {'username': 'me', 'password': 'word'})
    flags, both = [scans.flag(first, 'live'), scans.flag(second, 'test')], {'live', 'test'}
    assert scans.kept(*flags, WERF_KUBE_TOKEN='deploy') == both
    assert scans.kept('--kube-context=admin', KUBECONFIG=f'{world.path("test")}:{world.path("live")}') == both
    assert scans.kept(flags[0], WERF_KUBE_CONFIG_BASE64=encoded(second)) == both
    assert scans.kept(*[f'--kube-config-base64={encoded(text)}' for text in (first, second)]) == both
    renamed = scans.flag(second.replace('admin', 'other'))
    assert scans.kept(flags[0], renamed, '--scan-context-only=admin', '--scan-context-only=other') == both
    assert sent(live) == {'Bearer own'} and sent(test) == {'Basic ' + encoded('me:word')}
    assert sent(live, 'impersonate-uid') == {'7'} and sent(live, 'impersonate-extra-a%2fb') == {'c, d'}
    assert scans.kept(f'--kube-api-server={live.url}', f'--kube-api-server={test.url}') == both
    scans.stops(scans.flag(f'{first}\n---\n{second}'), says='a second document')
    scans.stops(flags[0], scans.flag(''), says='it has no clusters')
    scans.stops(f'--kube-config={world.path("missing")}', flags[0], says='missing')


def test_a_credential_command_on_a_terminal(world):
    scans = Scans(world)
    cluster = scans.mock('live')
    for mode, first in (('Always', 'read -r word; test "$word" = typed'), ('Never', 'test ! -t 0')):
        user = plugin(world, mode, {'token': mode}, first=first, interactiveMode=mode)
        command = world.command(*scans.cleanup, '--dry-run', scans.flag(config({'server': cluster.url}, user)))
        keyboard, terminal = os.openpty()
        os.write(keyboard, b'typed\n')
        run = subprocess.run(['setsid', '--ctty', '--wait', *command], stdin=terminal, capture_output=True, timeout=120,
                             cwd=scans.project.folder, env=world.environment(), check=False)
        assert run.returncode == 0 and requests_of(world, mode) == [{'interactive': mode == 'Always'}], run


def id_token(expiry):
    return f'e30.{encoded(json.dumps({"exp": expiry})).rstrip("=")}.c2ln'


class Issuer(Server):
    """Takes each refresh token once, and the client's login only in the form."""

    refreshes = 0

    def serve(self, method, path, headers, body):
        if path == '/.well-known/openid-configuration':
            return reply(200, {'token_endpoint': self.url + '/token'})
        if parse_qs(body.decode()) != {'grant_type': ['refresh_token'], 'refresh_token': [f'r/+{self.refreshes}'],
                                       'client_id': ['ci'], 'client_secret': ['a&b']}:
            return reply(400, {'error': 'invalid_grant'})
        self.refreshes += 1
        return reply(200, {'access_token': 'unused', 'id_token': id_token(1 << 34), 'refresh_token': f'r/+{self.refreshes}'})


@long
def test_an_oidc_token_is_refreshed_when_it_has_expired(world):
    scans = Scans(world)
    cluster, issuer = scans.mock('live'), Issuer(world, scans.registry)

    def oidc(expiry):
        return config({'server': cluster.url}, {'auth-provider': {'name': 'oidc', 'config': {
            'id-token': id_token(expiry), 'refresh-token': 'r/+0', 'idp-issuer-url': issuer.url, 'client-id': 'ci',
            'client-secret': 'a&b'}}})

    assert scans.kept(scans.flag(oidc(1 << 33))) == {'live'} and not issuer.requests
    flag = scans.flag(oidc(1).replace('"r/+0"', 'r/+0'))
    for count in (1, 2):
        assert scans.kept(flag) == {'live'} and issuer.refreshes == count
        assert Path(world.path('config')).read_text() == oidc(1).replace('r/+0', f'r/+{count}')
    assert sent(cluster) == {'Bearer ' + id_token(1 << 33), 'Bearer ' + id_token(1 << 34)}
    scans.stops(scans.flag(oidc(1)), says=['cannot be refreshed', 'invalid_grant'])
    scans.stops(scans.flag(oidc(1) + '\n# r/+0'), says='could not be saved')

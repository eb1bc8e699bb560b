"""Locks in a ConfigMap of a real API server, as werf's builds hold them: --synchronization=kubernetes://…."""
import base64, hashlib, json, os, shutil, ssl, subprocess, time, urllib.error, urllib.request
from images import push_shell
from services import free_port, wait_until
from synchronization import ended, start
from tiers import slow
from two_builds import assert_equal, assert_once, project
from world import Skipped, busybox, finish, need

START_SECONDS_MAX = 120
# Only with an https issuer does the server publish its keys.
ISSUER = 'https://kubernetes.default.svc.cluster.local'
NAMESPACE = 'werf-synchronization'
MAPS = f'/api/v1/namespaces/{NAMESPACE}/configmaps'
# Each one's token is its name. `admin` may do everything, `ci` what it is given.
TOKENS = 'admin,admin,1,system:masters\nci,ci,2\n'


class Cluster:
    """kube-apiserver over an etcd of its own; one certificate is its own, its authority, and a client's."""

    def __init__(self, world):
        if not shutil.which('kube-apiserver'):
            raise Skipped('kube-apiserver is not on the PATH: Debian has none, conda-forge has it in kubernetes-server')
        self.folder, self.processes = world.path('cluster'), []
        world.services.append(self)
        os.makedirs(self.folder)
        pem, key, tokens = (f'{self.folder}/{name}' for name in ('own.pem', 'own.key', 'tokens'))
        subprocess.run([need('openssl'), 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/O=system:masters/CN=own',
                        '-addext', 'subjectAltName=IP:127.0.0.1', '-out', pem, '-keyout', key], check=True, capture_output=True)
        with open(tokens, 'w') as file:
            file.write(TOKENS)
        etcd, port = f'http://127.0.0.1:{free_port()}', free_port()
        self.server, self.trust = f'https://127.0.0.1:{port}', ssl.create_default_context(cafile=pem)
        self.run(need('etcd'), f'--data-dir={self.folder}/etcd', f'--listen-client-urls={etcd}', f'--advertise-client-urls={etcd}',
                 f'--listen-peer-urls=http://127.0.0.1:{free_port()}')
        self.api_flags = [
            f'--etcd-servers={etcd}', '--bind-address=127.0.0.1', f'--secure-port={port}',
            '--advertise-address=192.0.2.1', '--service-cluster-ip-range=10.0.0.0/24', '--authorization-mode=RBAC',
            f'--tls-cert-file={pem}', f'--tls-private-key-file={key}', f'--client-ca-file={pem}', f'--token-auth-file={tokens}']
        self.start_api([ISSUER], [key])

    def start_api(self, issuers, keys, *flags):
        """New tokens have the first issuer and key; those of the others are accepted."""
        self.run('kube-apiserver', *self.api_flags, *flags, f'--service-account-signing-key-file={keys[0]}',
                 *(f'--service-account-key-file={key}' for key in keys), *(f'--service-account-issuer={url}' for url in issuers))
        self.api_process = self.processes[-1]
        wait_until(lambda: self.ask('GET', '/readyz')[0] == 200, 'kube-apiserver', START_SECONDS_MAX, pause=0.5)

    def run(self, *command):
        with open(f'{self.folder}/log', 'ab') as log:
            self.processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log))

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()

    def ask(self, method, path, body=None):
        """Status and body of the answer to `admin`."""
        kind = 'application/merge-patch+json' if method == 'PATCH' else 'application/json'
        request = urllib.request.Request(self.server + path, body and json.dumps(body).encode(),
                                         {'Authorization': 'Bearer admin', 'Content-Type': kind}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=10, context=self.trust) as answer:
                return answer.status, answer.read()
        except urllib.error.HTTPError as error:
            return error.code, error.read()
        except OSError as error:
            return 0, str(error)

    def change(self, method, path, body):
        status, answer = self.ask(method, path, body)
        assert status in (200, 201), f'{method} {path}: {status} {answer}'

    def annotations(self):
        status, answer = self.ask('GET', f'{MAPS}/werf-shop')
        assert status == 200, f'{status} {answer}'
        return json.loads(answer)['metadata'].get('annotations', {})

    def flag(self, context, is_inline=False):
        """With a kubeconfig whose contexts are `certificate`, `admin` and `ci`: as a file, or in the flag itself."""
        users = {'certificate': {'client-certificate': f'{self.folder}/own.pem', 'client-key': f'{self.folder}/own.key'},
                 'admin': {'token': 'admin'}, 'ci': {'token': 'ci'}}
        config = json.dumps({
            'apiVersion': 'v1', 'kind': 'Config',
            'clusters': [{'name': 'own', 'cluster': {'server': self.server, 'certificate-authority': f'{self.folder}/own.pem'}}],
            'users': [{'name': name, 'user': user} for name, user in users.items()],
            'contexts': [{'name': name, 'context': {'cluster': 'own', 'user': name}} for name in users]})
        with open(f'{self.folder}/config', 'w') as file:
            file.write(config)
        place = 'base64:' + base64.b64encode(config.encode()).decode() if is_inline else f'{self.folder}/config'
        return f'--synchronization=kubernetes://{NAMESPACE}:{context}@{place}'


def test_two_hosts_publish_each_stage_once(world):
    """One is known by its certificate, the other by a token; neither finds the namespace or the ConfigMap."""
    cluster, registry = Cluster(world), world.registry()
    ours = project(world, push_shell(registry, busybox()))
    flags = [cluster.flag('certificate'), cluster.flag('admin', is_inline=True)]
    for number in range(2):
        ours.write({'word': f'round {number}\n'})
        ours.commit()
        reports, _ = ended([start(world, ours, f'{registry.host}/shop', flag, host) for host, flag in enumerate(flags)])
        assert_once(registry.tags('shop'))
        assert_equal(reports)
    assert cluster.annotations() == {}, 'a lock was not given back'


@slow
def test_a_lock_that_werf_holds(world):
    """The build has no more rights than werf's needs, and without them it says what it lacks."""
    cluster, registry = Cluster(world), world.registry()
    ours = project(world, push_shell(registry, busybox()))
    repo, rights = f'{registry.host}/shop', f'/apis/rbac.authorization.k8s.io/v1/namespaces/{NAMESPACE}'
    world.fails(ours, 'build', 'plain', f'--repo={repo}', cluster.flag('ci'), says=['ConfigMap werf-shop', '403'])
    cluster.change('POST', '/api/v1/namespaces', {'metadata': {'name': NAMESPACE}})
    cluster.change('POST', f'{rights}/roles', {'metadata': {'name': 'locks'}, 'rules': [
        {'apiGroups': [''], 'resources': ['configmaps'], 'verbs': ['get', 'create', 'update']}]})
    cluster.change('POST', f'{rights}/rolebindings', {
        'metadata': {'name': 'locks'}, 'roleRef': {'kind': 'Role', 'name': 'locks'}, 'subjects': [{'kind': 'User', 'name': 'ci'}]})
    digest = world.build(ours, 'plain').report['Images']['plain']['DockerTag'].split('-')[0]
    lock = f'shop/stage/{digest}'
    key = 'lockgate.io/' + hashlib.sha3_224(lock.encode()).hexdigest()
    lease = {'uuid': 'of-werf', 'lockName': lock, 'ExpireAtTimestamp': int(time.time()) + 600, 'SharedHoldersCount': 1, 'IsShared': False}
    cluster.change('POST', MAPS, {'metadata': {'name': 'werf-shop', 'annotations': {key: json.dumps(lease), 'note': 'stays'}}})
    build = start(world, ours, repo, cluster.flag('ci'), 'b')
    assert any(f'Waiting for locked "{lock}"' in line for line in build[1].stdout), finish(build[1])
    assert digest not in registry.stages('shop'), 'published without the lock'
    cluster.change('PATCH', f'{MAPS}/werf-shop', {'metadata': {'annotations': {key: None}}})
    ended([build])
    assert digest in registry.stages('shop')
    assert_once(registry.tags('shop'))
    assert cluster.annotations() == {'note': 'stays'}

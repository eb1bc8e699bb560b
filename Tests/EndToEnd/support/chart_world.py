"""An API server that accepts the chart's pods, and a release of cluster-config/chart in it."""
import base64
import json
import re
import shutil
from pathlib import Path

from kubernetes_locks import Cluster
from world import Skipped

from support.guide_runner import MANUAL
from support.manual_pages import FENCE
from support.programs import REPOSITORY, attempt, output

CHART = f'{REPOSITORY}/cluster-config/chart'
# The address that `Cluster` advertises, and that of its Service.
HOST, API_SERVICE = '192.0.2.1', '10.0.0.1'
GROUPS = {
    'statefulsets': 'apis/apps/v1', 'deployments': 'apis/apps/v1', 'poddisruptionbudgets': 'apis/policy/v1',
    'podmonitors': 'apis/monitoring.coreos.com/v1', 'prometheusrules': 'apis/monitoring.coreos.com/v1',
    'scaledobjects': 'apis/keda.sh/v1alpha1'}
IMAGE = 'localhost:1/weft/node:1'
# Would break a template that does not quote it.
ODD = 'a: "b", {{ c }} #d\n- e'


def need_from_conda(*programs):
    for program in programs:
        if not shutil.which(program):
            raise Skipped(f'{program} is not on the PATH: cluster-config/test installs it from conda-forge')


def helm(world, *words, values=None):
    if values is not None:
        Path(world.path('values.json')).write_text(json.dumps(values))
        words = [*words, f'--values={world.path("values.json")}']
    return attempt('helm', *words, env=world.environment())


def parse_yaml(world, texts):
    """Helm is the parser: Python has none for YAML."""
    parser = Path(world.path('parser'))
    (parser / 'templates').mkdir(parents=True, exist_ok=True)
    (parser / 'Chart.yaml').write_text('{apiVersion: v2, name: parser, version: 1.0.0}')
    (parser / 'templates/all.yaml').write_text('{{ range .Values.texts }}\n---\n{{ fromYaml . | toJson }}{{ end }}')
    parsed = helm(world, 'template', str(parser), values={'texts': texts})
    return [json.loads(line) for line in parsed.output.splitlines() if line.startswith('{')]


def manual_block(page, beginning):
    [block] = (text for _, text in FENCE.findall((MANUAL / page).read_text()) if text.startswith(beginning))
    return block


def manual_yaml(world, page, beginning):
    return parse_yaml(world, [manual_block(page, beginning)])[0]


def authority_hash(shown):
    """WEFT_MESH_CA, from the output of `weft ca show`."""
    return re.search(r'^sha256 +(\w{64})$', shown, re.M)[1]


class PodCluster(Cluster):
    """Allows privileged pods, and listens on all addresses of the test's network namespace."""

    def __init__(self, world):
        super().__init__(world)
        self.kubeconfig = world.variables['KUBECONFIG'] = self.flag('admin').partition('@')[2]
        config = Path(self.kubeconfig)
        config.write_text(json.dumps({**json.loads(config.read_text()), 'current-context': 'admin'}))

    def run(self, *command):
        super().run(*command, *(self.server_flags() if command[0] == 'kube-apiserver' else []))

    def server_flags(self):
        pem, key, serving = (f'{self.folder}/{name}' for name in ('own.pem', 'own.key', 'serving'))
        output('openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=api', '-CA', pem, '-CAkey', key,
               '-addext', f'subjectAltName=IP:127.0.0.1,IP:{API_SERVICE}', '-out', f'{serving}.pem', '-keyout', f'{serving}.key')
        return ['--allow-privileged', '--bind-address=0.0.0.0', f'--tls-cert-file={serving}.pem',
                f'--tls-private-key-file={serving}.key', f'--kubelet-client-certificate={pem}', f'--kubelet-client-key={key}',
                '--kubelet-preferred-address-types=InternalIP']

    def call(self, method, path, body=None):
        status, answer = self.ask(method, path, body)
        assert 200 <= status < 300, f'{method} {path}: {status} {answer}'
        return json.loads(answer)


class Release:
    def __init__(self, world, cluster, name='weft', namespace='builds'):
        self.world, self.cluster, self.name, self.namespace = world, cluster, name, namespace

    def helm(self, verb, *words, values=None):
        run = helm(self.world, *verb.split(), self.name, *words, f'--namespace={self.namespace}', values=values)
        assert run.code == 0 and 'Warning' not in run.errors, f'helm {verb}: {run}'
        return run.output

    def path(self, what):
        """Of `KINDS` or `KINDS/NAME`."""
        return f'/{GROUPS.get(what.partition("/")[0], "api/v1")}/namespaces/{self.namespace}/{what}'

    def get(self, what):
        return self.cluster.call('GET', self.path(what))

    def all(self, kinds):
        return {item['metadata']['name']: item for item in self.get(kinds)['items']}

    def secret(self, suffix):
        data = self.get(f'secrets/{self.name}-{suffix}').get('data', {})
        return {key: base64.b64decode(value).decode() for key, value in data.items()}


def variables(pod):
    return {entry['name']: entry.get('value') for entry in pod['spec']['containers'][0]['env']}


def templates(release):
    owners = {**release.all('statefulsets'), **release.all('deployments')}
    return {name: owner['spec']['template'] for name, owner in owners.items()}

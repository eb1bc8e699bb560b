"""A buildx on the node's host that bakes through the Service of the chart's servers."""
import base64
import copy
import json
from pathlib import Path

from support.buildx_world import CREATE, Buildx
from support.kubelet_world import eventually
from support.programs import output


class Bake:
    """Two targets that were never built before. The second starts from the first, which runs `step`."""

    def __init__(self, buildx, name, step):
        self.buildx, self.name = buildx, name
        directory = buildx.bake_directory({f'{name}-base': (f'RUN {step} && echo {name} >/word\n', None),
                                           name: ('FROM parent\nRUN cat /word /word >/words\n', f'{name}-base')})
        self.client = buildx.start(directory, 'bake', '--push')

    def runs_until(self, condition, what):
        eventually(lambda: self.client.still(condition()), what)

    def succeeds(self):
        run = self.client.finish()
        assert run.code == 0, f'{self.name}: {run}'
        assert self.buildx.read(self.name)['/words'].data.decode().split() == [self.name] * 2, run
        return run


class Caller:
    def __init__(self, release):
        """Creates the Secret with the servers' certificate, which their pods wait for."""
        self.release, self.world, self.buildx, self.bakes = release, release.world, None, 0
        self.server_name = f'weft-buildx.{release.namespace}.svc.cluster.local'
        self.issuer, key = self.world.path('buildx.pem'), self.world.path('buildx.key')
        output('openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=builder',
               '-addext', f'subjectAltName=DNS:{self.server_name}', '-out', self.issuer, '-keyout', key)
        release.kubectl('create', 'secret', 'tls', release.values['buildx']['tlsSecret'], f'--cert={self.issuer}', f'--key={key}')

    def connect(self):
        """Creates a builder with the present address and CI identity."""
        identity = json.loads(base64.b64decode(self.release.secret('ci')['identity'].partition('.')[2]))
        certificate, key = Path(self.world.path('ci.pem')), Path(self.world.path('ci.key'))
        certificate.write_text(identity['certificate'])
        key.write_text(identity['key'])
        address = self.release.get('services/weft-buildx')['spec']['clusterIP']
        registry = copy.copy(self.release.registry)
        registry.host = self.release.registry_host
        options = f'cacert={self.issuer},cert={certificate},key={key},servername={self.server_name}'
        self.buildx = Buildx(self.world, f'{CREATE}--driver-opt {options} tcp://{address}:7411', registry)

    def bake(self, step='true'):
        self.bakes += 1
        return Bake(self.buildx, f'bake-{self.bakes}', step)

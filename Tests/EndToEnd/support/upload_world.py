"""A mesh whose uploads to a registry are counted by host and login."""
import re
import subprocess
import threading
from pathlib import Path

from images import sha256
from mesh_world import CLIENT, NET, Mesh, within
from registries import docker_config
from world import SHELL, busybox, image, need, werf

from support.registry_proxy import RegistryProxy

BIG_BYTES = 3_000_000
PASSWORDS = {'client': 'the-password-of-a-client', 'node': 'the-password-of-a-node'}


class Site:
    """A mesh that is not started, and a registry behind a proxy that knows which host sent each request."""

    def __init__(self, world, names='a', handle=lambda request: None, **options):
        self.world, self.mesh, self.count = world, Mesh(world, names, start=False, **options), 0
        self.registry = self.mesh.registry()
        self.handle = handle
        self.proxy = self.start_proxy(lambda request: self.handle(request))
        self.host = self.proxy.host
        self.login = docker_config(world, 'client-login', self.host, 'client', PASSWORDS['client'])

    def start_proxy(self, handle):
        names = {node.address: name for name, node in self.mesh.nodes.items()} | {self.mesh.client_address: CLIENT}
        connection = threading.local()

        def noting(request):
            request.sender = connection.sender
            return handle(request)

        def serve(socket, address):
            connection.sender = names[address[0]]
            finish_request(socket, address)
        proxy = within(self.mesh.hub, lambda: RegistryProxy(self.registry, noting, f'{NET}.1'))
        finish_request, proxy.server.finish_request = proxy.server.finish_request, serve
        self.world.services.append(proxy)
        return proxy

    def start(self, *rules, **settings):
        """Each rule of `uploads` is for the proxy, unless it names a registry."""
        for node in self.mesh.nodes.values():
            node.settings = {'uploads': [{'registry': self.host, 'plainHTTP': True, **rule} for rule in rules], **settings}
        self.mesh.start()

    def project(self, base=SHELL, **more):
        """Its last layer is big, and unlike that of any other project."""
        self.count += 1
        dockerfile = f'{base}RUN head -c {BIG_BYTES} /dev/urandom > /big-{self.count}\n'
        files = {'Dockerfile': dockerfile, 'busybox': busybox(), 'werf.yaml': werf(image('app', **more))}
        return self.world.project(files, folder=f'project-{self.count}')

    def flags(self, repo='shop', host=None, **config):
        return [*self.mesh.flags(**config), f'--repo={host or self.host}/{repo}', '--insecure-registry', self.login]

    def build(self, repo='shop', *flags, project=None, **config):
        """The run, with the layers of its image checked and listed."""
        run = self.world.build(project or self.project(), *self.flags(repo, **config), *flags)
        run.layers = self.layers(repo, run.report['Images']['app']['DockerTag'])
        return run

    def layers(self, repo, tag):
        digests = [layer['digest'] for layer in self.registry.manifest(repo, tag)[0]['layers']]
        assert [sha256(self.registry.blob(repo, digest)) for digest in digests] == digests
        return digests

    def commits(self, digest, repo='shop'):
        """The requests that completed an upload of the blob."""
        return [request for request in self.proxy.seen('PUT', 'uploads')
                if (request.repository, request.query['digest'], request.status) == (repo, [digest], 201)]

    def uploaders(self, digest, repo='shop'):
        return [request.sender for request in self.commits(digest, repo)]

    def sent_by(self, name):
        return [request for request in self.proxy.requests if request.sender == name]

    def outcomes(self, name='a'):
        """Those that were counted."""
        page = subprocess.run([*self.mesh.inside(name), need('curl'), '-sS', 'http://127.0.0.1:5070/metrics'],
                              capture_output=True, text=True, check=True).stdout
        rows = re.findall(r'^weft_uploads_total{outcome="(\w+)"} ([1-9]\d*)$', page, re.M)
        return {outcome: int(count) for outcome, count in rows}


def assert_not_stored(store):
    big = [path for path in Path(store).rglob('*') if path.is_file() and path.stat().st_size >= BIG_BYTES]
    assert not big, big

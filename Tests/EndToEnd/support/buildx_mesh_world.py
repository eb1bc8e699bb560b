"""`weft docker serve` in front of a mesh."""
import os
import subprocess

from services import wait_until
from world import RUN_SECONDS_MAX, need

from support.blocked_steps import release_all, sleepers
from support.buildx_world import CREATE, Buildx, Server
from support.docker_world import NEVER

# Target → the seconds for which its step sleeps, until the test ends that. They are more than one node has slots for.
BLOCKED = {f'app{number}': 2000 + number for number in range(4)}


def on_nodes(world, mesh, *flags, listen=None, **config):
    return Server(world, *mesh.flags(**{'work': NEVER, **config}), '--require-mesh', '--insecure-registry', *flags, listen=listen)


class NetworkServer(Server):
    """Listens on tcp://. Those of one world have the same certificate."""

    FILES = 'cacert=CA_FILE,cert=CERTIFICATE_FILE,key=KEY_FILE'

    def __init__(self, world, mesh, *flags, listen='tcp://127.0.0.1:0', env=None, store=None, **config):
        self.mesh, self.registry, self.certificate, key = mesh, None, world.path('server.pem'), world.path('server.key')
        if not os.path.exists(key):
            subprocess.run([need('openssl'), 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                            '-subj', '/CN=builder', '-addext', 'subjectAltName=IP:127.0.0.1', '-out', self.certificate,
                            '-keyout', key], check=True, capture_output=True)
        super().__init__(world, *mesh.flags(**config), '--insecure-registry', f'--tls-cert={self.certificate}',
                         f'--tls-key={key}', *flags, listen=listen, env=env, store=store)
        assert self.create.startswith(f'{CREATE}--driver-opt {self.FILES} tcp://127.0.0.1:'), self.create

    def create_for(self, name):
        files = f'{self.mesh.tls}/clients/{name}/{name}'
        own = f',cert={files}.pem,key={files}.key' if name else ''
        return self.create.replace(self.FILES, f'cacert={self.certificate}{own}')

    def caller(self, name):
        self.registry = self.registry or self.mesh.registry()
        return Buildx(self.mesh.world, self.create_for(name), self.registry)


def finish_releasing(mesh, bake):
    def has_ended():
        for seconds in BLOCKED.values():
            release_all(sleepers(mesh, seconds))
        return bake.process.poll() is not None

    wait_until(has_ended, 'bake ends', RUN_SECONDS_MAX, pause=0.2)
    run = bake.finish()
    assert run.code == 0, run
    return run


def blocking(seconds):
    return f'RUN echo begun-{seconds}; {{ sleep {seconds}; }} 2>/dev/null; true\n'


def wait_for_step(mesh, client, seconds):
    wait_until(lambda: client.still(sleepers(mesh, seconds)), f'the step that sleeps {seconds} s runs', 60, pause=0.2)

"""The hosts on which a history is played: registries, nodes, servers and clients. Each starts when it is first used."""
import contextlib
import functools
import os
import signal
import subprocess
from pathlib import Path

from mesh_world import CLIENT, Mesh
from support.buildx_mesh_world import NetworkServer
from support.buildx_world import Server, docker_variables
from support.docker_world import SERIALS, pulling_from
from support.oidc_world import GitLab, accept_logins
from support.released_world import attempt
from support.remote_cache_world import LocalCache, RegistryCache
from support.scope_world import RULES, Tenant, builder_flags, claims
from world import RUN_SECONDS_MAX, World

from histories.history_images import Images
from histories.history_laptop import Laptop
from histories.history_recipes import push_base

NODES = ['n1', 'n2', 'n3']
FIRST_NODE, LAPTOP = NODES[:2]
# The same in every play, so that the base has one name and a shrinking run can reuse clean builds.
REGISTRY_PORT, CACHE_PORT, SERVER_PORT = 5001, 5002, 5003
# Clients without a login.
COLLEAGUES = ['client-ann', 'client-bob']
PROJECT_IDS = {'shop': 20, 'cart': 21}


class FrugalWorld(World):
    def environment(self, **extra):
        """With one thread, docker-registry and buildx spend no time looking for work."""
        return super().environment(GOMAXPROCS='1', **extra)


def mount_memory(directory):
    """Says whether it is mounted: before Linux 6.6, tmpfs has no user attributes. The size is above every reserve."""
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=16g,mode=700', 'tmpfs', directory], check=True)
    try:
        os.setxattr(directory, 'user.probe', b'')
    except OSError:
        subprocess.run(['umount', directory], check=True)
    return os.path.ismount(directory)


@contextlib.contextmanager
def own_world(parent, is_on_disk, keeps):
    """In memory, no build waits for the disk. On a disk, inode numbers are used again."""
    world = FrugalWorld(parent.program, parent.random.random())
    is_mounted = not (is_on_disk or keeps) and mount_memory(world.folder)
    try:
        yield world
    finally:
        world.close(keeps=keeps or is_mounted)
        if is_mounted:
            subprocess.run(['umount', '--lazy', world.folder], check=True)
            os.rmdir(world.folder)
        if keeps:
            print(f'kept: {world.folder}', flush=True)


class Hosts:
    """`settings` are those of a history. A host's name is `client`, `runner`, `server`, `mesh-server`, `login-server`, or one
    of NODES. A login is `PROJECT-REF`. In a probe, one of COLLEAGUES may stand in its place."""

    def __init__(self, world, settings):
        self.world, self.settings, self.images = world, settings, Images()
        self.mesh = Mesh(world, NODES[:3 if 'three_nodes' in settings else 2], start=False,
                         clients=dict.fromkeys([CLIENT, 'server', *COLLEAGUES], 'default'))
        self.laptop = None
        if {'rootless_node', 'moving_node'} & set(settings):
            self.laptop = self.mesh.nodes[LAPTOP] = Laptop(self.mesh[LAPTOP], self.mesh[FIRST_NODE], settings)
        self.registry = self.mesh.registry(port=REGISTRY_PORT)
        self.base = push_base(self.registry)
        self.servers, self.builders, self.has_nodes = {}, {}, False

    def unique(self, name):
        return self.world.path(f'{name}-{next(SERIALS)}')

    def store(self, host):
        return self.world.path('nodes' if host in NODES else 'stores', host)

    def program(self, host):
        """Begins a command line of the user who owns the host's store."""
        return self.laptop.program if self.laptop and host == LAPTOP else [self.world.program]

    @functools.cached_property
    def cache_registry(self):
        """A damaged blob that a push mounts reaches the image (RemoteCache.md#limits), so caches have their own registry."""
        return self.mesh.registry(port=CACHE_PORT)

    def cache(self, kind, image):
        """buildx replaces the index of a directory, so each image has its own."""
        return RegistryCache(self.cache_registry) if kind == 'registry' else LocalCache(self.world.path(f'cache-{image}'))

    def running_nodes(self):
        return [node for node in self.mesh.nodes.values() if node.is_running]

    def start_nodes(self):
        if self.has_nodes:
            return
        self.has_nodes, settings = True, {}
        if 'nodes_pull' in self.settings:
            settings['registry'] = pulling_from(self.registry)
        if 'cache_repo' in self.settings:
            settings['cache'] = {'repo': f'{self.cache_registry.host}/mesh-cache', 'plainHTTP': True}
        for node in self.mesh.nodes.values():
            node.settings = settings
        # One class for all, so that only their scopes keep the jobs apart.
        rules = [rule | {'class': 'default'} for rule in RULES]
        self.mesh.ca('issue', 'client', 'server', '--force', '--server')
        self.gitlab = GitLab(self.mesh)
        moves = 'moving_node' in self.settings
        with_key = [name for name in self.mesh.nodes if not (moves and name == LAPTOP)]
        self.variables = accept_logins(self.mesh, with_key, {'issuers': [self.gitlab.config(*rules)]})
        if moves:
            self.mesh[FIRST_NODE].settings['tls']['enrollment'] = self.mesh.tls
        self.mesh.start()

    def login_variables(self, login, here='never'):
        self.start_nodes()
        if login in COLLEAGUES:
            return {'WEFT_MESH': self.mesh.config(client=login, work={'here': here})}
        project, ref = login.split('-')
        config = Path(self.unique('job.yaml'))
        config.write_text(f'work: {{here: {here}}}\n')
        return self.gitlab.job(self.variables, **claims(Tenant(project, PROJECT_IDS[project], ref))) | {'WEFT_MESH': str(config)}

    def as_job(self, login, *words, **variables):
        run = attempt(self.world, *words, **self.login_variables(login), **variables)
        assert run.code == 0, run
        return run.output

    def flags(self, on_mesh, here='never'):
        if not on_mesh:
            return ['--insecure-registry']
        self.start_nodes()
        return [*self.mesh.flags(work={'here': here}), '--require-mesh', '--insecure-registry']

    def stop_server(self, host, is_killed):
        if server := self.servers.pop(host, None):
            if is_killed:
                server.process.send_signal(signal.SIGKILL)
            server.stop()

    def start_server(self, host):
        if host != 'login-server':
            return Server(self.world, *self.flags(host == 'mesh-server'), store=self.store(host),
                          listen=f'unix://{self.world.path(host)}.sock')
        self.start_nodes()
        return NetworkServer(self.world, self.mesh, store=self.store(host), listen=f'tcp://127.0.0.1:{SERVER_PORT}',
                             client='server')

    def buildx_variables(self, host, caller, login=None):
        """The environment of a Docker config whose builder is the server `host`."""
        if host not in self.servers:
            self.servers[host] = self.start_server(host)
        if (host, caller, login) not in self.builders:
            variables = self.builders[host, caller, login] = docker_variables(self.unique('docker'))
            if login and login not in COLLEAGUES:
                self.as_job(login, 'mesh', 'login', *builder_flags(self.servers[host]), RUNNER_TEMP=self.unique('keys'),
                            **variables)
            else:
                create = self.servers[host].create_for(login) if login else self.servers[host].create
                subprocess.run([*self.world.prefix, *self.buildx(variables), *create.split()[2:]], check=True,
                               env=self.world.environment(**variables), capture_output=True, timeout=RUN_SECONDS_MAX)
        return self.builders[host, caller, login]

    @staticmethod
    def buildx(variables):
        """Docker's CLI would start buildx twice for each command."""
        return [os.path.join(variables['DOCKER_CONFIG'], 'cli-plugins/docker-buildx')]

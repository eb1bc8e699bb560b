"""A mesh with a remote cache, whose nodes a test can replace."""
import re
import subprocess
import threading

from mesh_world import CLIENT, Mesh
from services import wait_until
from world import need

from support.docker_world import NEVER, Builder, build_at_once, pulling_from
from support.remote_cache_world import RegistryCache

WAIT_SECONDS_MAX = 60
NO_SLOTS = {'slots': 0, 'memory': '1GiB', 'reserve': '1MiB'}
RANDOM = 'cat /proc/sys/kernel/random/uuid'
# Each RUN leaves a random stamp. /history has the sources that the mount has seen.
STEPS = f'''RUN {RANDOM} > /system
RUN {RANDOM} > /packages
COPY source /source
RUN --mount=type=cache,target=/cache {RANDOM} > /program; cat /source >> /cache/history; cp /cache/history /history
'''
BELOW_SOURCE = {'/system', '/packages'}
STAMPS = BELOW_SOURCE | {'/program'}
CLASSES = {
    'classes': [{'name': name, 'publish': ['**'], 'reuse': trusted}
                for name, trusted in (('default', []), ('tests', []), ('release', ['tests']))],
    'clients': {CLIENT: 'default', 'tests': 'tests', 'release': 'release'}}


def reused(image, earlier):
    return {path for path in STAMPS if image[path].data == earlier[path].data}


def is_cache_write(method, path):
    return method not in ('GET', 'HEAD') and path.startswith('/v2/cache/')


def metric(node, series):
    """0 for a series that has had no event."""
    page = subprocess.check_output(
        [*node.mesh.inside(node.name), need('curl'), '-fsS', '-m', '10', 'http://127.0.0.1:5070/metrics'], text=True)
    return sum(map(float, re.findall(rf'^{re.escape(series)} (\S+)$', page, re.M)))


class Team:
    """A mesh, a registry, and CI jobs with empty stores. Each node starts once, with an empty store; `v` has no slots.
    Images go through `relay`, as does the cache unless a test calls `use_cache`."""

    def __init__(self, world, names, has_setting=True, **settings):
        self.world, self.mesh = world, Mesh(world, names, start=False, **settings)
        self.registry = self.mesh.registry()
        self.relay = self.mesh.relay(self.registry, lambda method, path: None)
        self.builder, self.repo = Builder(world, self.registry), f'{self.relay.host}/cache'
        self.builder.name = lambda tag: f'{self.relay.host}/app:{tag}'
        for node in self.mesh.nodes.values():
            node.settings = {
                **node.settings, 'registry': pulling_from(self.registry), **({'capacity': NO_SLOTS} if node.name == 'v' else {})}
        if has_setting:
            self.use_cache(self.relay)

    def use_cache(self, registry, **more):
        for node in self.mesh.nodes.values():
            node.settings['cache'] = {'repo': f'{registry.host}/cache', 'plainHTTP': True, **more}

    @property
    def nodes(self):
        return [node for node in self.mesh.nodes.values() if node.is_running]

    def start(self, names):
        for name in names:
            self.mesh[name].start(join=[node.address for node in self.nodes])
        self.mesh.wait_for_members({node.name: 'alive' for node in self.nodes})

    def hold_writes(self):
        """Writes to the cache hang until the returned event is set."""
        may_write = threading.Event()

        def hold(method, path):
            if is_cache_write(method, path):
                may_write.wait()

        self.relay.fault = hold
        return may_write

    def wait_until_written(self):
        wait_until(lambda: not any(metric(node, 'weft_remote_cache_pending') for node in self.nodes),
                   'the remote cache is written', WAIT_SECONDS_MAX)

    def kill(self, names):
        self.wait_until_written()
        for name in names:
            self.mesh[name].kill()

    def replace(self, old, new):
        self.kill(old)
        self.start(new)

    def count(self, outcome):
        return sum(metric(node, f'weft_remote_cache_total{{outcome="{outcome}"}}') for node in self.nodes)

    def job(self, source, *flags, client=CLIENT):
        builder = self.builder.with_empty_store()
        config = {'client': client, 'class': CLASSES['clients'][client], 'work': {**NEVER, 'wait': f'{WAIT_SECONDS_MAX}s'}}
        builder.flags = [*self.mesh.flags(via=[node.name for node in self.nodes], **config),
                         '--require-mesh', '--insecure-registry', *flags]
        return builder, builder.directory(STEPS, {'source': source + '\n'})

    def build(self, sources, *flags, **options):
        """The images of simultaneous jobs, one for each source."""
        return [image for _, image in build_at_once([self.job(source, *flags, **options) for source in sources])]

    def build_twice(self, source, *flags, **options):
        """The image that two simultaneous jobs agree on."""
        first, second = self.build([source] * 2, *flags, **options)
        assert reused(first, second) == STAMPS, f'two jobs share only {reused(first, second)}'
        return first

    def build_without_mesh(self, source, *flags):
        builder, directory = self.job(source)
        builder.flags = ['--insecure-registry']
        return builder.image(directory, *flags)

    @property
    def cache(self):
        return RegistryCache(self.registry)

    def layers(self, repository):
        return {layer['digest'] for tag in self.registry.tags(repository)
                for layer in self.registry.manifest(repository, tag)[0]['layers']}

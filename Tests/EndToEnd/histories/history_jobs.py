"""The ways in which the history test builds images, and the clean builds that it compares them with.

A job is a dictionary with `way` and `images`. Its other keys are optional:

host        the client's name; without it, the client is new and its store is empty
mesh        the steps run on nodes
login       on a mesh, the job logs in as PROJECT-REF, and so has a scope
here        on a mesh, the client runs steps too
push        the images go to a registry, and not into an OCI layout
no_cache    --no-cache
cache_from  `registry` or `local`
cache_to    the same, with all steps and mounts unless `cache_min` is set
back        the job has a checkout of its own, with the sources of so many builds ago
"""
import collections
import json
import os
import shutil
import subprocess
from pathlib import Path

from support.buildx_world import Started

from histories.history_recipes import IMAGES, STAPEL_IMAGE, bake_file
from histories.history_sources import Checkout

# `read` gives image → contents, once the command has succeeded.
Command = collections.namedtuple('Command', 'words variables read')
WAYS = {}
SERVED_WAYS = ('buildx', 'bake')


def way(function):
    WAYS[function.__name__] = function
    return function


def server_of(job):
    return 'login-server' if job.get('mesh') and 'login' in job else 'mesh-server' if job.get('mesh') else 'server'


class Job:
    """A job that has been started. After `finish` it has its `run`, and its `images` unless it failed."""

    def __init__(self, play, options, sources, checkout):
        self.play, self.hosts, self.options, self.sources, self.checkout = play, play.hosts, options, sources, checkout
        # Image → its tag, if that is an anchor of werf 3; and whether no other job overlaps this one.
        self.anchors, self.is_alone = {}, True
        self.directory = self.hosts.unique('job')
        os.makedirs(self.directory)
        self.store = self.hosts.store(options['host']) if 'host' in options else f'{self.directory}/store'
        if options['way'] in SERVED_WAYS:
            self.store = self.hosts.store(server_of(options))
        self.login = options.get('mesh') and options.get('login')
        self.is_cold = not os.path.exists(self.store)
        self.command = WAYS[options['way']](self)
        self.started = self.run = self.images = None

    def start(self):
        world = self.hosts.world
        self.started = Started(world, [*world.prefix, *self.command.words], subprocess.DEVNULL, cwd=self.checkout.folder,
                               env=world.environment(**self.command.variables))
        return self

    def wait(self):
        self.run = self.started.finish()
        return self

    def read(self):
        self.images = None if self.run.code else self.command.read()
        return self

    def weft(self, *words):
        """The words of a command, and its variables."""
        here = 'always' if self.options.get('here') else 'never'
        flags = ['--require-mesh', '--insecure-registry'] if self.login else self.hosts.flags(self.options.get('mesh'), here)
        variables = self.hosts.login_variables(self.login, here) if self.login else {}
        return self.hosts.world.command(*words, *flags, store=self.store, home=f'{self.store}-home'), variables

    def buildx(self, *words):
        """The words of a command, and its variables."""
        variables = self.hosts.buildx_variables(server_of(self.options), self.options.get('host', self.directory), self.login)
        return [*self.hosts.buildx(variables), *words], variables | {'BUILDX_BAKE_ENTITLEMENTS_FS': '0'}

    def caches(self, image):
        """`cache-from` and `cache-to` → their values."""
        flags = []
        if kind := self.options.get('cache_from'):
            flags.append(self.hosts.cache(kind, image).read)
        if kind := self.options.get('cache_to'):
            cache = self.hosts.cache(kind, image)
            flags.append(cache.write_min if self.options.get('cache_min') else cache.write)
        return dict(flag.removeprefix('--').split('=', 1) for flag in flags)

    def cache_flags(self, image):
        return [f'--{name}={value}' for name, value in self.caches(image).items()] + ['--no-cache'] * ('no_cache' in self.options)

    def output(self, image):
        if self.options.get('push'):
            return f'type=registry,name={self.hosts.registry.host}/{image}:{os.path.basename(self.directory)}'
        return f'type=oci,tar=false,dest={self.directory}/{image}'

    def read_outputs(self):
        images, tag = self.hosts.images, os.path.basename(self.directory)
        return {name: images.from_registry(self.hosts.registry, name, tag) if self.options.get('push')
                else images.of_layout(f'{self.directory}/{name}') for name in self.options['images']}

    def docker_arguments(self):
        """Only bake links targets, so here the parent is the result of a clean build."""
        [name] = self.options['images']
        image = IMAGES[name]
        layout = image.parent and self.play.clean.layout(self.sources, image.parent)
        parent = [f'--build-context=parent=oci-layout://{layout}'] if layout else []
        return [*parent, f'--build-arg=VERSION={self.sources.recipes[name]["version"]}', '--network=none',
                f'--output={self.output(name)}', *self.cache_flags(name), image.context]


@way
def docker(job):
    return Command(*job.weft('docker', 'build', *job.docker_arguments()), job.read_outputs)


@way
def buildx(job):
    return Command(*job.buildx('build', *job.docker_arguments()), job.read_outputs)


@way
def bake(job):
    names, file = job.options['images'], Path(job.directory, 'docker-bake.json')
    targets = {name: {'output': [job.output(name)], **{key: [value] for key, value in job.caches(name).items()}}
               for name in names}
    file.write_text(bake_file(targets, job.sources.recipes))
    return Command(*job.buildx('bake', f'--file={file}', *['--no-cache'] * ('no_cache' in job.options), *names), job.read_outputs)


@way
def werf(job):
    """Without a repo, `weft export` builds as `weft build` does, and hands over the images in the same run."""
    names, hosts = job.options['images'], job.hosts
    report, layout = Path(job.directory, 'report.json'), f'{job.directory}/layout'
    command = ['export', f'--output=oci:{layout}'] if 'push' not in job.options else [
        'build', f'--repo={hosts.registry.host}/stages', '--save-build-report', f'--build-report-path={report}']

    def read():
        if 'push' in job.options:
            records = json.loads(report.read_bytes())['Images']
            if job.sources.recipes['lib'].get('werf') == 3:
                job.anchors = {name: records[name]['DockerTag'] for name in names}
            images = {name: hosts.images.from_registry(hosts.registry, 'stages', records[name]['DockerTag']) for name in names}
        else:
            images = hosts.images.from_layout(layout)
        # The stages of a Stapel image depend on the commits that were built before it.
        return {name: images[name] | ({'history': None} if name == STAPEL_IMAGE else {}) for name in names}

    job.checkout.commit()
    words, variables = job.weft(*command, *names, '--backend-network=none', *job.cache_flags('werf'))
    return Command(words, variables | {'WERF_STAGED_DOCKERFILE_VERSION': 'v2'}, read)


class CleanBuilds:
    """Each builds one image on one host, with an empty store, a new checkout and --no-cache. Memoized by their inputs."""

    def __init__(self, directory):
        self.directory, self.known, self.play = directory, {}, None

    def image(self, sources, name, way):
        way = 'werf' if way == 'werf' else 'docker'
        key = f'{way}-{sources.digest(name)}'
        if key not in self.known:
            checkout = Checkout(self.play.hosts.unique('clean'), sources)
            job = Job(self.play, {'way': way, 'images': [name], 'no_cache': True}, sources,
                      checkout.init() if way == 'werf' else checkout)
            job.start().wait().read()
            assert job.images, f'the clean build of {name} failed: {job.run}'
            self.known[key] = job.images[name]
            self.play.counts['clean builds'] += 1
            if way == 'docker' and any(image.parent == name for image in IMAGES.values()):
                shutil.copytree(f'{job.directory}/{name}', f'{self.directory}/{key}')
            for directory in checkout.folder, job.directory:
                shutil.rmtree(directory)
        return self.known[key]

    def layout(self, sources, name):
        self.image(sources, name, 'docker')
        return f'{self.directory}/docker-{sources.digest(name)}'

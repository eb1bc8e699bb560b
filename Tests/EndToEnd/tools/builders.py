"""The hosts on which a recipe is built, and the commands of each way to build."""
import collections
import json
import re
import shlex
import subprocess
from pathlib import Path

from images import HandMade, shell_layer
from mesh_world import CLIENT, Mesh
from support.buildx_world import CREATE, Server, Started, add_builder, docker_variables
from support.docker_world import NEVER, SERIALS, Directory, pulling_from
from support.image_contents import ImageReader
from world import busybox, image, werf

from tools.package_server import PackageServer
from tools.recipe import common_layer

Setting = collections.namedtuple('Setting', 'way place tree')
WAYS, PLACES, TREES = ('docker', 'buildx', 'werf'), ('host', 'mesh'), ('fresh', 'kept')
# Neighbours differ in their way and in their place.
SETTINGS = [Setting(WAYS[number % 3], PLACES[number % 2], TREES[number // 2 % 2]) for number in range(12)]
HOST_NETWORK = [{'name': 'default', 'network': 'host', 'publish': ['**']}]


def base_images(recipe):
    """A word of the Dockerfile → the image that it stands for."""
    layers = {'BASE': [shell_layer(busybox()), common_layer(), *recipe.layers()], **recipe.other_images()}
    return {word: HandMade(each, {'Env': ['PATH=/usr/bin:/bin']}) for word, each in layers.items()}


class Job:
    """Runs commands in turn. `tags` gives target → tag, once they have succeeded."""

    def __init__(self, builder, directory, commands, repository, tags):
        self.registry, self.repository, self.tags = builder.registry, repository, tags
        # bash, unlike dash, waits for its command after SIGINT.
        words = [*builder.world.prefix, 'bash', '-c', ' && '.join(map(shlex.join, commands))]
        self.client = Started(builder.world, words, subprocess.DEVNULL, cwd=directory,
                              env=builder.world.environment(**builder.variables))

    def finish(self):
        run = self.client.finish()
        assert run.code == 0, run

    def images(self):
        """Target → path → entry."""
        return {target: self.files(tag) for target, tag in self.tags().items()}

    def files(self, tag):
        found = ImageReader([]).from_registry(self.registry, self.repository, tag)
        return {path: entry for path, entry in found.items() if path.startswith('/')}


class Builder:
    """`buildkit` is the address of a buildkitd whose steps have the host's network. buildx then uses it in place of weft."""

    def __init__(self, world, recipe, bases, setting, buildkit=None):
        self.world, self.recipe, self.setting, self.variables = world, recipe, setting, {}
        self.flags, self.stores, self.needs_network = ['--insecure-registry'], [world.store], not buildkit
        if setting.place == 'mesh':
            self.start_mesh()
        else:
            self.registry, self.server = world.registry(), PackageServer(world, recipe.pages())
        self.dockerfile = re.sub(r'(?m)^FROM BASE.*\n', r'\g<0>SHELL ["/usr/bin/step"]\n', recipe.dockerfile)
        for word, base in bases.items():
            self.dockerfile = re.sub(rf'\b{word}\b', base.push(self.registry, word.lower(), '1'), self.dockerfile)
        if setting.way == 'buildx':
            self.variables = docker_variables(world.path('docker'))
            create = CREATE + buildkit if buildkit else Server(world, *self.flags, store=world.store).create
            add_builder(create, world.environment(**self.variables), world.prefix)

    def start_mesh(self):
        mesh = Mesh(self.world, 'ab', start=False, classes=HOST_NETWORK)
        self.registry = mesh.registry()
        self.server = PackageServer(self.world, self.recipe.pages(), [mesh.space(name) for name in (CLIENT, *mesh.nodes)])
        for node in mesh.nodes.values():
            node.settings['registry'] = pulling_from(self.registry)
        mesh.start()
        self.flags += [*mesh.flags(work=NEVER), '--require-mesh']
        self.stores = [node.store for node in mesh.nodes.values()]

    def files(self, commit):
        images = [image(target, target=target, args=self.recipe.arguments(commit)) for target in self.recipe.targets]
        return {'Dockerfile': self.dockerfile, 'werf.yaml': werf(*images), **self.recipe.files(commit)}

    def start(self, directory, commit):
        way = 'bake' if self.setting.way == 'buildx' and len(self.recipe.targets) > 1 else self.setting.way
        return getattr(self, way)(directory, commit)

    def start_clean(self, commit):
        """The Dockerfile has no cache mounts here, so no code for them can make the reference wrong too."""
        files = self.files(commit) | {'Dockerfile': re.sub(r'--mount=type=cache\S* ', '', self.dockerfile)}
        words = self.world.command('docker', 'build', '--no-cache', '--network=host', '--insecure-registry',
                                   store=self.world.path('clean-store'), home=self.world.path('clean-home'))
        return self.each_target(words, Directory(self.world.path(f'clean-{next(SERIALS)}'), files).folder, commit)

    def weft(self, *words):
        """On a mesh, a job with a fresh checkout also has an empty store."""
        is_new = (self.setting.place, self.setting.tree) == ('mesh', 'fresh')
        store = self.world.path(f'store-{next(SERIALS)}') if is_new else None
        return self.world.command(*words, *self.flags, store=store, home=store and f'{store}-home')

    def new_tags(self):
        return {target: f'{target}-{next(SERIALS)}' for target in self.recipe.targets}

    def each_target(self, words, directory, commit):
        tags, arguments = self.new_tags(), [f'--build-arg={key}={value}' for key, value in self.recipe.arguments(commit).items()]
        commands = [[*words, *arguments, f'--target={target}', '--push', f'--tag={self.registry.host}/app:{tag}', '.']
                    for target, tag in tags.items()]
        return Job(self, directory, commands, 'app', lambda: tags)

    def docker(self, directory, commit):
        return self.each_target(self.weft('docker', 'build', '--network=host'), directory, commit)

    def buildx(self, directory, commit):
        words = ['docker', 'buildx', 'build', '--provenance=false', *['--network=host'] * self.needs_network]
        return self.each_target(words, directory, commit)

    def bake(self, directory, commit):
        tags, file = self.new_tags(), Path(self.world.path(f'bake-{next(SERIALS)}.json'))
        common = {'args': self.recipe.arguments(commit), **({'network': 'host'} if self.needs_network else {})}
        targets = {target: {'target': target, 'contexts': {'library': 'target:library'}, **common,
                            'output': [f'type=registry,name={self.registry.host}/app:{tag}']} for target, tag in tags.items()}
        file.write_text(json.dumps({'target': {'library': {'target': 'library', **common}, **targets}}))
        flags = [f'--file={file}', '--provenance=false', *['--allow=network.host'] * self.needs_network]
        return Job(self, directory, [['docker', 'buildx', 'bake', *flags, *tags]], 'app', lambda: tags)

    def werf(self, directory, commit):
        report = Path(self.world.path(f'report-{next(SERIALS)}.json'))
        words = self.weft('build', f'--repo={self.registry.host}/shop', '--backend-network=host', '--save-build-report',
                          f'--build-report-path={report}')
        return Job(self, directory, [words], 'shop', lambda: {
            target: record['DockerTag'] for target, record in json.loads(report.read_bytes())['Images'].items()})

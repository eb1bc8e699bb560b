"""A store inside a build context is left out of it."""
import os

from support.buildx_world import served
from support.docker_world import COPY_ALL, Builder, below
from world import image, werf

# Some of a store's names, which alone make no store.
FILES = {'data/layers/file': 'a', 'data/blobs/file': 'b'}
PATHS = {'Dockerfile', 'data', 'data/layers', 'data/layers/file', 'data/blobs', 'data/blobs/file'}


def test_docker_builds_leave_out_every_store(world):
    builder = Builder(world)
    directory = builder.directory(COPY_ALL, FILES)
    os.symlink(directory.path('data'), world.path('link'))
    # The removed file leaves a whiteout in the store, at which a walk of the context would fail.
    steps = builder.directory('RUN rm /bin/ls\n')
    for store in directory.path('store'), world.path('link/../data/store'):
        world.store = store
        builder.build(steps)
        assert set(below(builder.image(directory), '/all')) == PATHS, store
    named = builder.directory('FROM scratch\nCOPY --from=named . /all\n')
    assert set(below(builder.image(named, f'--build-context=named={directory.folder}'), '/all')) == PATHS

    whole = builder.directory(COPY_ALL)
    world.store = whole.folder
    builder.fails(whole, says=['is itself a store'])


def test_a_server_leaves_out_the_store_in_a_clients_context(world):
    _, buildx = served(world)
    directory = buildx.directory(COPY_ALL, FILES)
    world.store = directory.path('data/store')
    Builder(world, buildx.registry).build(directory)
    assert set(below(buildx.image(directory), '/all')) == PATHS


def test_werf_builds_leave_out_the_store(world):
    builder = Builder(world)
    project = world.project({
        'Dockerfile': COPY_ALL, 'werf.yaml': werf(image('app'), image('added', contextAddFiles=['cache'])), 'cache/kept': '',
        'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {dockerfile: {allowContextAddFiles: [cache]}}\n'})
    # A directory that is not empty gets no .gitignore.
    project.write({'cache/store/note': ''})
    os.symlink(f'{project.folder}/cache', world.path('link'))
    world.store = world.path('link/store')
    for flags in [], ['--dev']:
        for name, built in world.build(project, f'--repo={builder.registry.host}/app', *flags).report['Images'].items():
            assert set(below(builder.read(built['DockerTag']), '/all/cache')) == {'kept'}, (name, flags)
    world.fails(project, 'build', '--dev', store=project.folder, says='holds the project')

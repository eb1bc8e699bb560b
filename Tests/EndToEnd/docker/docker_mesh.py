"""`weft docker build` on a mesh."""
import os
from pathlib import Path

from mesh_world import NET, Mesh, within
from support.docker_world import (
    STAMP,
    Builder,
    Directory,
    WebServer,
    below,
    build_at_once,
    commands_run,
    contents,
    on_nodes,
    rewrite,
)
from support.thin_world import assert_nothing_unpacked, thin
from tiers import slow

STEPS = 'COPY tree /copied\nRUN --mount=source=tree,target=/in cp -a /in /mounted\n'
# Git has none of these modes, and no empty directory.
MODES = {'private': '0o600', 'tool': '0o750', 'empty': '0o1777'}


def with_modes(builder, steps='', text='one'):
    directory = builder.directory(STEPS + steps, {'tree/private': text, 'tree/tool': ''})
    os.mkdir(directory.path('tree/empty'))
    for name, mode in MODES.items():
        os.chmod(directory.path(f'tree/{name}'), int(mode, 8))
    return directory


def assert_modes(image, text='one'):
    for place in '/copied', '/mounted':
        assert {name: each.mode for name, each in below(image, place).items()} == MODES, below(image, place)
        assert image[f'{place}/private'].data == text.encode()


def test_nodes_build_the_image_that_one_host_builds(world):
    mesh = Mesh(world, 'ab')
    registry = mesh.registry()
    builder = on_nodes(world, mesh, registry)
    directory = with_modes(builder, 'COPY --from=named . /named\nRUN --mount=type=secret,id=TOKEN cp /run/secrets/TOKEN /token\n')
    os.mkfifo(Directory(world.path('named'), {'file': 'named'}).path('fifo'))
    flags, options = ['--build-context=named=../named', '--secret=id=TOKEN'], {'env': {'TOKEN': 'token'}}
    image = builder.image(directory, *flags, **options)
    assert_modes(image)
    assert len(commands_run(mesh)) == 2 and contents(image, '/named') == {'file': b'named', 'fifo': b''}
    alone = Builder(world, registry, ['--insecure-registry'], world.path('store-alone'))
    assert alone.image(directory, *flags, **options) == image
    os.chmod(directory.path('tree/tool'), 0o700)
    os.rmdir(directory.path('tree/empty'))
    rewrite(directory.path('tree/private'), b'two')
    edited = builder.image(directory, *flags, **options)
    assert edited != image and edited == alone.image(directory, *flags, **options)
    builder.fails(builder.directory('RUN exit 3\n'), says=['Dockerfile:2'])


def test_a_thin_client_builds_pushes_and_exports(world):
    mesh, client = thin(world)
    builder = Builder(client, mesh.registry(), ['--insecure-registry'])
    directory = client.checkout(with_modes(builder, STAMP))
    # What no instruction takes need not be readable.
    Path(directory.folder, 'unreadable').touch(0o600)
    image = builder.image(directory)
    assert_modes(image)
    assert_nothing_unpacked(client)
    builder.build(directory, '-o', f'type=local,dest={client.path("out")}')
    assert Path(client.path('out/stamp')).read_bytes() == image['/stamp'].data
    Path(directory.folder, 'tree/unreadable').touch(0o600)
    builder.fails(directory, says=['unreadable'])


def test_only_changed_files_travel(world):
    mesh, size, count = Mesh(world, 'a'), 256 << 10, 24
    builder = on_nodes(world, mesh, mesh.registry())
    files = {f'data/{number}': world.random.randbytes(size) for number in range(count)}
    directory = builder.directory('COPY data /data\n' + STAMP, {**files, 'unused': world.random.randbytes(size * count)})

    def sent():
        before = mesh.traffic()[1]
        builder.build(directory, '-o', 'type=cacheonly')
        return mesh.traffic()[1] - before

    assert size * count < (first := sent()) < 1.5 * size * count, first
    assert (unchanged := sent()) < size, unchanged
    files['data/7'] = world.random.randbytes(size)
    rewrite(directory.path('data/7'), files['data/7'])
    assert size < (changed := sent()) < 3 * size, changed
    assert contents(builder.image(directory), '/data') == {path.removeprefix('data/'): data for path, data in files.items()}


@slow
def test_people_who_build_the_same_step_run_it_once(world):
    """Two at the same time and one later, each with a store, a directory, file owners and times of their own."""
    mesh = Mesh(world, 'ab')
    registry, people = mesh.registry(), []
    for number in range(3):
        builder = on_nodes(world, mesh, registry, world.path(f'store-{number}'))
        directory = with_modes(builder, 'RUN sleep 1\n' + STAMP)
        directory.write({'notes': f'of person {number}'})
        for path in Path(directory.folder).rglob('*'):
            os.chown(path, number, number)
            os.utime(path, (number * 1000, number * 1000))
        people.append((builder, directory))
    images = [image for _, image in build_at_once(people[:2])]
    builder, directory = people[2]
    assert images[0]['/stamp'] == images[1]['/stamp'] == builder.image(directory)['/stamp']
    assert len(commands_run(mesh)) == 3, commands_run(mesh)
    os.chmod(directory.path('tree/private'), 0o640)
    assert builder.image(directory)['/stamp'] != images[0]['/stamp']


def test_a_file_that_changes_before_it_is_sent_starts_the_build_over(world):
    mesh = Mesh(world, 'ab')
    builder, web = on_nodes(world, mesh, mesh.registry()), within(mesh.hub, lambda: WebServer(world, {}, f'{NET}.1'))
    # The client downloads for ADD after it has hashed the files, and before it sends any.
    directory = builder.directory(f'COPY file /\nADD {web.url}/edit /edit\n', {'file': 'old'})
    web.pages['edit'] = lambda: rewrite(directory.path('file'), b'new') or b''
    run, image = builder.attempt(directory)
    assert image and image['/file'].data == b'new' and 'starting over' in run.errors, run
    web.pages['edit'] = b''
    rewrite(directory.path('file'), b'old')
    assert builder.image(directory)['/file'].data == b'old'


def test_an_unreachable_mesh_is_an_error_only_if_it_is_required(world):
    mesh = Mesh(world, 'a', start=False)
    builder, variables = Builder(world, mesh.registry(), ['--insecure-registry']), {'WEFT_MESH': mesh.config()}
    directory = with_modes(builder)
    builder.fails(directory, '--require-mesh', env=variables, says=['mesh'])
    run, image = builder.attempt(directory, env=variables)
    assert image and 'building locally' in run.errors, run
    assert_modes(image)

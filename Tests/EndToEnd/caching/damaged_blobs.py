"""Blobs of a store that are gone, empty, or filled with zeros: no build fails, and no output or cache gets their bytes."""
import collections
import hashlib
from pathlib import Path

from histories.history_recipes import DOCKERFILE_IMAGES
from histories.history_runs import check_history
from images import HandMade, entry, push_shell, shell_layer, tar
from mesh_mirrors import got, mirror
from mesh_world import Mesh
from other_repos import two_registries
from support.damage_world import BLOB_DAMAGES, NUMBERS, OUTPUTS, Jobs, Shop, WerfClient, files_of_output, serve, stored, zero
from support.disk_images import Disk
from support.docker_world import SERIALS, Builder
from support.oci_layouts import ON_PARENT, Layout
from support.remote_cache_world import UNWRITABLE, both_kinds, ran
from support.store_index import records
from tiers import slow
from world import busybox, image, werf


def damage_blobs(store, damage, are_layers=None):
    """`are_layers` chooses the layers, or the manifests and configs."""
    for path in stored(store, 'blobs/sha256/*'):
        if path.read_bytes().startswith(b'{') != are_layers:
            damage(path)


@slow
def test_an_output_of_damaged_blobs(world):
    builder = Builder(world)
    shop = Shop(world, builder.registry, is_whole=True)
    files_of_output(world, builder, shop.project, 'oci')
    for damage in BLOB_DAMAGES.values():
        for kind in OUTPUTS:
            damage_blobs(world.store, damage)
            assert files_of_output(world, builder, shop.project, kind) == [NUMBERS] * 2, (kind, damage.__name__)


@slow
def test_a_remote_cache_gets_no_damaged_blob(world):
    builder = Builder(world)
    shop = Shop(world, builder.registry, is_whole=True)
    shop.build(builder)
    for cache in both_kinds(world):
        damage_blobs(world.store, zero)
        run = builder.build(shop.project, cache.write, '-o', 'type=cacheonly')
        assert UNWRITABLE not in run.all, run
        cache.check_format()
        assert ran(shop.build(builder.with_empty_store(), cache.read)) == 'last'


@slow
def test_damaged_blobs_of_local_images(world):
    """Their manifests and configs are blobs, and an export needs those of the base."""
    client = WerfClient(world, has_repo=False)
    check_blobs(Shop(world, client.registry, is_whole=True, staged=True), client, world.store)


@slow
def test_damaged_blobs_on_a_node(world):
    """The files of contexts are blobs there."""
    mesh = Mesh(world, 'a')
    jobs = Jobs(world, mesh)
    check_blobs(Shop(world, jobs.registry, start='--mount=source=serial,target=/in'), jobs, mesh['a'].store)


def check_blobs(shop, client, store):
    shop.build(client)
    for damage in BLOB_DAMAGES.values():
        for is_edited in False, True:
            damage_blobs(store, damage)
            if is_edited:
                shop.edit()
            shop.build(client, says=f'blobs: {damage.__name__}')


def test_one_export_mends_all_local_images(world):
    """There are more images, each with its own base, than a build has retries."""
    builder, names = Builder(world), 'abcdef'
    files = {'werf.yaml': werf(*(image(name, name, staged=True) for name in names)), 'file': NUMBERS}
    for name in names:
        base = HandMade([tar([entry('name', name.encode())])]).push(builder.registry, name, '1')
        files[name] = f'FROM {base}\nCOPY file /\n'
    project = world.project(files)
    world.build(project)
    for are_layers in True, False:
        damage_blobs(world.store, zero, are_layers)
        layout = world.path(f'layout-{next(SERIALS)}')
        run = world.weft(project, 'export', f'--output=oci:{layout}')
        assert 'local stages are damaged' in run.errors, run
        found = {name: (each['/name'].data, each['/file'].data) for name, each in builder.reader.from_layout(layout).items()}
        assert found == {name: (name.encode(), NUMBERS) for name in names}


def test_a_build_with_only_cache_hits_reads_no_blob(world):
    """A reader would find the damage, and remove the blob."""
    project = world.project({'werf.yaml': werf(image('app', staged=True)), 'Dockerfile': 'FROM scratch\nCOPY file /\n',
                             'file': NUMBERS})
    first = world.build(project).report['Images']['app']['DockerImageName']
    damage_blobs(world.store, zero)
    blobs = set(stored(world.store, 'blobs/sha256/*'))
    run = world.weft(project, 'build')
    assert ') reused' in run.all and first.split(':')[-1] in run.all and 'damaged' not in run.all, run
    assert set(stored(world.store, 'blobs/sha256/*')) == blobs


@slow
def test_a_running_server_finds_damage_in_blobs_that_it_wrote(world):
    _, buildx = serve(world)
    shop = Shop(world, buildx.registry, is_whole=True)
    files_of_output(world, buildx, shop.project, 'oci')
    damage_blobs(world.store, zero)
    assert files_of_output(world, buildx, shop.project, 'oci') == [NUMBERS] * 2


def test_a_mirror_fetches_damaged_blobs_again(world):
    mesh, registry = mirror(world, 'a')
    push_shell(registry, busybox(), 'team/base')
    first = got(mesh, 'a', 'base.example/team/base:1', 'first')
    for damage in BLOB_DAMAGES.values():
        damage_blobs(mesh['a'].store, damage)
        assert got(mesh, 'a', 'base.example/team/base:1', damage.__name__) == first


@slow
def test_a_node_s_registry_packs_a_damaged_blob_again(world):
    mesh = Mesh(world, 'a', registry={'auth': {'anonymousPull': True}, 'localImages': ['anyone']})
    project = world.project({'werf.yaml': werf(image('app')), 'Dockerfile': 'FROM scratch\nCOPY file /\n', 'file': NUMBERS})
    name = world.build(project, store=mesh['a'].store).report['Images']['app']['DockerImageName']
    built = set(stored(mesh['a'].store, 'blobs/sha256/*'))
    first = got(mesh, 'a', name, 'first')
    served = set(stored(mesh['a'].store, 'blobs/sha256/*')) - built
    assert len(served) == 2, 'the registry makes a manifest and a layer blob'
    for path in served:
        zero(path)
        assert got(mesh, 'a', name, path.name) == first


@slow
def test_a_cache_repo_gets_no_damaged_blob(world):
    registry, near, project, repo = two_registries(world)
    world.build(project, repo)
    damage_blobs(world.store, zero)
    project.write({'Dockerfile': Path(project.folder, 'Dockerfile').read_text() + '\nRUN touch /new\n'})
    project.commit()
    run = world.build(project, repo, f'--cache-repo={near.host}/near')
    assert 'is skipped' not in run.all, run
    # The damaged blob of the base comes before this one.
    digest = registry.manifest('shop', run.report['Images']['app']['DockerTag'])[0]['layers'][-1]['digest']
    assert near.blob('near', digest) == registry.blob('shop', digest)


@slow
def test_a_damaged_blob_of_a_layout_is_copied_again(world):
    """The first build records the large blob as verified, which must not outlast the damage."""
    builder, layout, mark = Builder(world), Layout(world), world.random.randbytes(2 << 20)
    layout.add('latest', mark)
    directory = builder.directory(ON_PARENT)
    first = builder.image(directory, layout.flag())
    assert records(world.store, 'verified-blobs')
    damage_blobs(world.store, zero)
    # A new registry lacks all blobs.
    assert Builder(world).image(directory, layout.flag())['/mark'] == first['/mark']


@slow
def test_a_client_sends_no_damaged_blob_to_a_node(world):
    """The client has built a local image by itself, so no node has its layers."""
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    for damage in BLOB_DAMAGES.values():
        name = damage.__name__
        base = HandMade([shell_layer(busybox()), tar([entry('name', name.encode())])]).push(registry, name, '1')
        dockerfile = f'FROM {base}\nRUN cp /name /first\n'
        project = world.project({'werf.yaml': werf(image('app', staged=True)), 'Dockerfile': dockerfile}, folder=name)
        output = ['export', '--insecure-registry', f'--output=type=local,dest={world.path("output")}']
        world.weft(project, *output)
        damage_blobs(world.store, damage, are_layers=True)
        project.write({'Dockerfile': dockerfile + 'RUN cat /name /first > /second\n'})
        project.commit()
        world.weft(project, *output, *mesh.flags(work={'here': 'never'}))
        assert Path(world.path('output/second')).read_text() == name * 2


def spoil_largest_blob(disk):
    blob = max(stored(disk.store, 'blobs/sha256/*'), key=lambda path: path.stat().st_size)
    disk.lose_block(blob)
    assert hashlib.sha256(blob.read_bytes()).hexdigest() != blob.name


def test_no_output_or_cache_gets_a_blob_with_a_disk_error(world):
    """An earlier process has recorded the blob as verified."""
    disk = Disk(world)
    world.store = disk.store
    builder = Builder(world)
    shop = Shop(world, builder.registry, 'RUN echo ran-large && head -c 8000000 /dev/urandom > /large\n', is_whole=True)
    files_of_output(world, builder, shop.project, 'oci')
    for kind in OUTPUTS:
        spoil_largest_blob(disk)
        assert files_of_output(world, builder, shop.project, kind) == [NUMBERS] * 2, kind
    for cache in both_kinds(world):
        spoil_largest_blob(disk)
        builder.build(shop.project, cache.write, '-o', 'type=cacheonly')
        run, found = builder.with_empty_store().attempt(shop.project, cache.read)
        assert found and not ran(run), run


@slow
def test_a_node_packs_a_blob_with_a_disk_error_again(world):
    """The node takes the blob for verified, so the client must reject it and say so."""
    disk, data = Disk(world), world.random.randbytes(4 << 20)
    mesh = Mesh(world, 'a', start=False)
    node = mesh['a']
    node.store = disk.store
    mesh.start()
    project = world.project({'werf.yaml': werf(image('app')), 'Dockerfile': 'FROM scratch\nCOPY data /\n', 'data': data})

    def exported(name):
        output = f'--output=type=local,dest={world.path(name)}'
        world.weft(project, 'export', output, *mesh.flags(work={'here': 'never'}), store=world.path(f'store-{name}'))
        return Path(world.path(name, 'data')).read_bytes()

    assert exported('first') == data
    node.stop()
    spoil_largest_blob(disk)
    mesh.start()
    assert exported('second') == data
    assert 'corrupt blob' in node.log, node.log


@slow
def test_a_blob_with_a_disk_error_is_made_again_for_a_node(world):
    """The blob keeps its ctime and so counts as verified: the node is the first to see its bytes."""
    mesh = Mesh(world, 'a')
    disk, data = Disk(world), world.random.randbytes(4 << 20)
    dockerfile = f'FROM {push_shell(mesh.registry(), busybox())}\nCOPY data /\n'
    project = world.project({'werf.yaml': werf(image('app', staged=True)), 'Dockerfile': dockerfile, 'data': data})
    output = ['export', '--insecure-registry', f'--output=type=local,dest={world.path("output")}']
    world.weft(project, *output, store=disk.store)
    spoil_largest_blob(disk)
    project.write({'Dockerfile': dockerfile + 'RUN cp /data /copy\n'})
    project.commit()
    world.weft(project, *output, *mesh.flags(work={'here': 'never'}), store=disk.store)
    assert Path(world.path('output/copy')).read_bytes() == data


@slow
def test_one_export_mends_a_chain_of_local_images(world):
    """A stage is looked up only when its parent is there, so each attempt would meet further damaged ones."""
    recipes = {name: {'steps': ['mount_stage'], 'script': 'true', 'version': 0, 'staged': name == 'a'}
               for name in DOCKERFILE_IMAGES}
    build = {'do': 'build', 'jobs': [{'way': 'werf', 'images': ['c'], 'host': 'client'}]}
    events = [build, {'do': 'damage_blobs', 'host': 'client', 'change': 'zero', 'seed': 0, 'share': 1}, build]
    report = check_history(world, {'recipes': recipes, 'settings': [], 'events': events}, collections.Counter(), shrink_seconds=0)
    assert not report, report

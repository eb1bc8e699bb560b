"""Which bytes move for the outputs of `weft docker build` and the server, and what happens when their layers are lost."""
import concurrent.futures
import json
import re
from pathlib import Path

from mesh_world import Mesh
from services import wait_until
from support.blocked_steps import sleepers
from support.buildx_mesh_world import BLOCKED, finish_releasing, on_nodes
from support.buildx_world import Buildx, Server, served
from support.docker_world import NEVER, STAMP, Builder, commands_run, pulling_from
from support.output_checks import blobs
from support.registry_proxy import error, start_proxy
from support.upload_world import BIG_BYTES, Site, assert_not_stored
from tiers import long, quick, slow

BIG = f'RUN head -c {BIG_BYTES} /dev/urandom > /big\n'


def assert_no_layer_in(store):
    large = [path for path in Path(store).rglob('*') if path.is_file() and path.stat().st_size > 200_000]
    assert not large, large[:3]


def uploads(proxy, digest):
    """The repositories that were sent the blob."""
    return [request.repository for request in proxy.seen('PUT', 'uploads') if request.query['digest'] == [digest]]


def client_of(site):
    return Builder(site.world, site.registry, [*site.mesh.flags(work=NEVER), '--require-mesh', '--insecure-registry'])


@quick
def test_a_base_that_no_step_reads_is_mounted_and_nothing_of_werf_is_used(world):
    builder = Builder(world)
    directory = builder.directory('LABEL a=b\nCOPY --link file /\n', {'file': 'own'})
    run, image = builder.attempt(directory)
    assert image['/file'].data == b'own' and '/bin/sh' in image, run
    assert_no_layer_in(world.store)
    assert not list(Path(world.store, 'repos').iterdir())
    assert 'Building step' in run.errors and not re.search(r'(?i)stage|docker_build|Set #', run.errors), run


def test_a_base_keeps_its_blobs_beside_a_copy_in_another_compression(world):
    builder = Builder(world)
    builder.with_empty_store().build(
        builder.directory(''), '-o', f'type=registry,name={builder.name("zstd")},compression=zstd,force-compression=true')
    for tag, base in ('first', 'BASE'), ('other', builder.name('zstd')), ('second', 'BASE'):
        builder.build(builder.directory(f'FROM {base}\n{STAMP}'), '--push', '-t', builder.name(tag))
    digests, lowest = builder.registry.digests('app'), lambda tag: blobs(builder.registry, 'app', tag)[0]
    assert digests['first'] == digests['second'] and lowest('first') != lowest('other') == lowest('zstd')


@slow
def test_jobs_with_empty_stores_and_a_server_receive_no_layer(world):
    site = Site(world, 'ab')
    site.start({}, registry=pulling_from(site.registry))
    builder, server = client_of(site), on_nodes(world, site.mesh)
    jobs, buildx = [builder.with_empty_store() for _ in range(4)], Buildx(world, server.create, site.registry)
    directory, metadata = builder.directory(BIG), world.path('metadata.json')
    outputs = [['--push', '-t', f'{site.host}/app:0'], ['--push', '-t', f'{site.host}/app:1'], ['-o', 'type=cacheonly'],
               ['-o', 'type=image', '--metadata-file', metadata]]
    before = site.mesh.traffic()[0]
    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        list(pool.map(lambda job, flags: job.build(directory, *flags), jobs, outputs))
    jobs[3].build(directory, '--push', '-t', f'{site.host}/app:3')
    linked = buildx.bake_directory({'base': (BIG, None), 'app': ('FROM parent\n' + STAMP, 'base')})
    finish_releasing(site.mesh, buildx.start(linked, 'bake', '--push', f'--set=app.tags={site.host}/linked', 'app'))
    assert (received := site.mesh.traffic()[0] - before) < BIG_BYTES / 3, received
    for host in *jobs, server:
        assert_no_layer_in(host.store)
    assert len(builder.read('0')['/big'].data) == BIG_BYTES and len(commands_run(site.mesh)) == 2
    assert site.uploaders(site.layers('app', '1')[-1], 'app') in (['a'], ['b'])
    assert json.loads(Path(metadata).read_text())['containerimage.digest'] == site.registry.digests('app')['3']


def test_a_shared_layer_is_uploaded_once_unless_the_registry_denies_the_mount(world):
    _, buildx = served(world)
    proxy = start_proxy(world, lambda request: error(403, 'DENIED', 'no access')
                        if request.repository == 'stranger' and 'mount' in request.query else None, buildx.registry)
    directory = buildx.bake_directory({name: (f'{BIG}LABEL name={name}\n', None) for name in 'abc'})
    run = buildx.start(directory, 'bake', '--push', '--provenance=false',
                       *(f'--set={name}.tags={proxy.host}/{name}' for name in 'abc')).finish()
    assert run.code == 0, run
    layers = blobs(buildx.registry, 'a', 'latest')
    assert [len(uploads(proxy, layer)) for layer in layers] == [1, 1], proxy.requests
    buildx.build(buildx.directory(BIG), '--push', '-t', f'{proxy.host}/stranger')
    assert uploads(proxy, layers[-1])[1:] == ['stranger'], proxy.requests


@slow
def test_the_layers_of_a_linked_target_get_the_source_date(world):
    registry, digests = world.registry(), []
    for _ in range(2):
        buildx = Buildx(world, Server(world).create, registry)
        steps = {'base': ('RUN sleep 1; echo 1 > /one\n', None), 'app': ('FROM parent\nRUN echo 2 > /two\n', 'base')}
        run = buildx.start(buildx.bake_directory(steps), 'bake', '--provenance=false', 'app',
                           '--set=app.output=type=registry,rewrite-timestamp=true', env={'SOURCE_DATE_EPOCH': '60'}).finish()
        assert run.code == 0, run
        digests.append(registry.digests('app')['app'])
    assert digests[0] == digests[1]


@long
def test_a_layer_that_is_lost_during_the_push_is_built_again(world):
    site = Site(world, 'ab')
    site.start({}, registry=pulling_from(site.registry))
    killed = []

    def kill_the_uploader(request):
        if request.sender in site.mesh.nodes and request.kind == 'uploads' and killed in ([], [request.sender]):
            if not killed:
                killed.append(request.sender)
                site.mesh[request.sender].kill()
            return error(503, 'UNAVAILABLE', 'later')
        return None

    builder = client_of(site)
    builder.build(builder.directory(''), '--push', '-t', f'{site.host}/app:base')
    site.handle = kill_the_uploader
    run = builder.build(builder.directory(BIG), '--push', '-t', f'{site.host}/app:1')
    assert killed and 'retrying the build' in run.errors and len(commands_run(site.mesh)) == 2, run
    assert len(builder.read('1')['/big'].data) == BIG_BYTES


@long
def test_a_linked_target_that_is_lost_with_its_node_is_built_again(world):
    mesh, seconds = Mesh(world, 'ab', start=False), BLOCKED['app0']
    mesh['a'].start()
    buildx = Buildx(world, on_nodes(world, mesh).create, mesh.registry())
    targets = {'base': (STAMP, None), 'middle': ('FROM parent\nRUN cp /stamp /copy\n', 'base'),
               'app': (f'FROM parent\nRUN sleep {seconds}; cp /copy /own\n', 'middle')}
    bake = buildx.start(buildx.bake_directory(targets), 'bake', '--push')
    wait_until(lambda: bake.still(sleepers(mesh, seconds)), 'the last step runs', 60, pause=0.2)
    mesh.start()
    mesh['a'].kill()
    finish_releasing(mesh, bake)
    assert buildx.read('base')['/stamp'].data == buildx.read('middle')['/copy'].data == buildx.read('app')['/own'].data


@long
def test_a_server_takes_the_layers_of_a_lost_node_from_the_registry_while_it_has_them(world):
    mesh = Mesh(world, 'ab', start=False)
    mesh['a'].start()
    server, other = on_nodes(world, mesh), mesh.registry()
    buildx = Buildx(world, server.create, mesh.registry())
    kept = buildx.image(buildx.directory(STAMP))['/stamp']
    buildx.build(buildx.directory(BIG), '--push', '-t', f'{other.host}/app')
    assert_not_stored(server.store)
    mesh.start()
    mesh['a'].kill()
    other.stop()
    assert buildx.image(buildx.directory(STAMP + 'RUN cp /stamp /copy\n'))['/copy'].data == kept.data
    assert len(buildx.image(buildx.directory(BIG))['/big'].data) == BIG_BYTES
    assert len(commands_run(mesh)) == 4, commands_run(mesh)

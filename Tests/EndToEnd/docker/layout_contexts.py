"""`--build-context NAME=oci-layout://…` in `weft docker build` and through the server, on one host and on a mesh."""
import concurrent.futures
from pathlib import Path

from support.buildx_mesh_world import on_nodes
from support.buildx_world import Buildx
from support.docker_world import Builder, commands_run
from support.multiarch import FOREIGN, HOST
from support.oci_layouts import ON_PARENT, PARENT, READS, Layout, both_builders
from support.output_checks import blobs
from support.thin_world import ThinClient, assert_nothing_unpacked, thin
from tiers import slow

COPIES = f'{PARENT}FROM scratch\nCOPY --from=parent /mark /copied\n'


def push(builder, directory, tag, *flags):
    return builder.build(directory, '--provenance=false', '--push', '-t', builder.name(tag), *flags)


@slow
def test_a_base_keeps_its_blobs_and_is_cached_until_the_layout_changes(world):
    layout = Layout(world)
    layout.add('other', b'other')
    for builder in both_builders(world):
        directory, layers = builder.directory(ON_PARENT), layout.add('latest', b'one')
        pinned = layout.digest('latest')
        push(builder, directory, 'first', layout.flag())
        first = builder.read('first')
        assert (first['/mark'].data, first['WorkingDir']) == (b'one', '/tmp')
        assert blobs(builder.registry, 'app', 'first')[:-1] == layers
        layout.add('latest', b'two')
        changed = builder.image(directory, layout.flag())
        assert changed['/mark'].data == b'two' and changed['/stamp'] != first['/stamp']
        push(builder, directory, 'pinned', f'--build-context=parent=oci-layout://../layout:other@{pinned}')
        digests = builder.registry.digests('app')
        assert digests['pinned'] == digests['first'], digests
        for suffix, mark in (':other', b'other'), (f'@{pinned}', b'one'):
            image = builder.image(builder.directory(READS), layout.flag(suffix))
            assert image['/copied'].data == image['/mounted'].data == mark, suffix


def test_each_platform_reads_its_image_of_an_index(world):
    builders, layout, platforms = both_builders(world), Layout(world), f'--platform={HOST},{FOREIGN}'
    source = builders[0].directory('FROM scratch\nARG TARGETPLATFORM\nCOPY $TARGETPLATFORM /mark\n',
                                   {HOST: HOST, FOREIGN: FOREIGN})
    builders[0].with_empty_store().build(source, platforms, '--provenance=true', '-o', f'type=oci,tar=false,dest={layout.path}')
    for builder in builders:
        directory = builder.directory(COPIES)
        builder.build(directory, platforms, layout.flag(), '-o', 'out')
        for platform in HOST, FOREIGN:
            assert Path(directory.folder, 'out', platform.replace('/', '_'), 'copied').read_text() == platform
        builder.fails(directory, '--platform=linux/s390x', layout.flag(), says=['parent', 'linux/s390x'])


@slow
def test_a_broken_layout_is_named_and_leaves_nothing_in_the_cache(world):
    layout = Layout(world)
    layout.add('other', b'other')
    layer = layout.add('latest', b'one')[-1]
    for builder in both_builders(world):
        directory = builder.directory(COPIES)
        builder.fails(directory, layout.flag(':untagged'), says=['untagged'])
        for digest in layout.digest('latest'), layer:
            data = layout.blob(digest).read_bytes()
            layout.blob(digest).unlink()
            builder.fails(directory, layout.flag(), says=['--build-context parent', digest.removeprefix('sha256:')])
            layout.blob(digest).write_bytes(data[::-1])
            builder.fails(directory, layout.flag(), says=['--build-context parent', digest, 'does not match'])
            layout.blob(digest).write_bytes(data)
        assert builder.image(directory, layout.flag())['/copied'].data == b'one'


@slow
def test_nodes_get_a_layout_from_thin_clients_and_a_server_at_once(world):
    mesh, first = thin(world, 'ab')
    clients, registry, layout = [first, ThinClient(world, mesh, 'second').configure(mesh)], mesh.registry(), Layout(world)
    buildx, layers = Buildx(world, on_nodes(world, mesh).create, registry), layout.add('latest', b'one')
    builders = [*(Builder(client, registry, ['--insecure-registry']) for client in clients), buildx]
    directory = buildx.directory(ON_PARENT)
    with concurrent.futures.ThreadPoolExecutor(len(builders)) as pool:
        list(pool.map(lambda builder, tag: push(builder, directory, tag, layout.flag()), builders, 'abc'))
    assert len({tuple(blobs(registry, 'app', tag)) for tag in 'abc'}) == len(commands_run(mesh)) == 1, commands_run(mesh)
    assert blobs(registry, 'app', 'a')[:-1] == layers

    layout.add('latest', b'two')
    image = builders[0].image(buildx.directory(READS), layout.flag())
    assert image['/copied'].data == image['/mounted'].data == b'two'
    for client in clients:
        assert_nothing_unpacked(client)

    # No step of `base` reads the layers: the target that is linked to it is the first to need them.
    layers = layout.add('latest', b'three')
    linked = buildx.bake_directory({'base': (f'{PARENT}FROM parent\nENV TO=/copied\n', None),
                                    'app': ('FROM parent\nRUN cp /mark $TO\n', 'base')})
    run = buildx.start(linked, 'bake', '--push', '--provenance=false', f'--allow=fs.read={layout.path}',
                       f'--set=base.contexts.parent=oci-layout://{layout.path}', 'app').finish()
    assert run.code == 0, run
    assert buildx.read('app')['/copied'].data == b'three' and blobs(registry, 'app', 'app')[:-1] == layers

"""Files of unpacked layers that another program removed, added or changed: the next build has the right files."""
import contextlib
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from images import files
from mesh_world import Mesh
from support.damage_world import (
    LAYER,
    NUMBERS,
    OUTPUTS,
    READS,
    WRITER,
    WRITTEN,
    Jobs,
    Shop,
    WerfClient,
    empty,
    files_of_output,
    keeping_times,
    serve,
    states,
    stored,
    zero,
)
from support.docker_world import SERIALS, Builder
from support.remote_cache_world import both_kinds, ran
from support.stapel_world import edit, sha, stapel, started, tag
from support.step_runs import only_on
from tiers import long, slow
from world import finish, werf


def with_mark(change):
    """Damages a file, and then calls `change` with the file `exact` beside its layer."""
    def damage(path):
        zero(path)
        change(path.parents[2] / 'exact')
    return damage


DAMAGES = {
    'removed': keeping_times(Path.unlink),
    'rewritten': zero,
    'added': keeping_times(lambda path: path.with_name('added').touch()),
    'emptied': empty,
    'chmod': lambda path: path.chmod(0o600),
    'removed with its directory': lambda path: shutil.rmtree(path.parent),
    'rewritten, mark removed': with_mark(lambda mark: mark.unlink(missing_ok=True)),
    'rewritten, mark touched': with_mark(Path.touch),
}
PLACES = {
    'built': f'{LAYER}/fs/built/file',
    'base': f'{LAYER}/fs/base/file',
    'flattened': 'layers/flat-*/fs/flat/file',
    'part of a flattened layer': f'{LAYER}/fs/flat/file',
    'mirror': 'contexts/*/fs/app/file',
    'list': f'{LAYER}/list',
    'segment': 'file-lists/*',
    'content': f'blobs/sha256/{sha(NUMBERS.decode())}',
    'implied': f'{LAYER}/implied',
    'exact': f'{LAYER}/exact',
}
LISTED = ('list', 'segment', 'content')
# Each place and each damage once.
SOME_ROWS = [
    ('built', 'removed'), ('built', 'rewritten, mark touched'), ('base', 'rewritten'), ('base', 'rewritten, mark removed'),
    ('flattened', 'added'), ('part of a flattened layer', 'chmod'), ('implied', 'emptied'), ('exact', 'removed'),
    ('mirror', 'removed with its directory'), ('list', 'emptied'), ('segment', 'removed'), ('content', 'rewritten')]
FEW_ROWS = [('built', 'rewritten'), ('base', 'removed'), ('flattened', 'removed'), ('content', 'removed')]
ALL_ROWS = [*((place, damage) for place in list(PLACES)[:4] for damage in DAMAGES),
            *(('mirror', damage) for damage in list(DAMAGES)[:-2]),
            *((place, damage) for place in LISTED for damage in ('removed', 'rewritten', 'emptied')),
            ('implied', 'removed'), ('implied', 'emptied'), ('implied', 'rewritten'), ('exact', 'removed')]


def harm(store, place, damage):
    for path in stored(store, PLACES[place]):
        DAMAGES[damage](path)
    # A flattened layer hides what it was made of until it is evicted.
    for path in Path(store).glob('layers/flat-*/') if place in ('implied', 'part of a flattened layer') else []:
        shutil.rmtree(path)
    # So does a mirror.
    for path in Path(store).glob('contexts/*/') if place in LISTED else []:
        shutil.rmtree(path)


def check_rows(shop, client, store, rows):
    shop.build(client)
    for place, damage in rows:
        # A listed layer that was restored from its pushed archive has no list any more.
        if place in LISTED and not any(Path(store).glob(PLACES['list'])):
            shop.edit()
            shop.build(client)
        harm(store, place, damage)
        shop.build(client, says=f'{place}: {damage}')
    run = shop.build(client)
    assert ran(run) == 'last', f'the store has not healed: {run}'


def check_process(world, rows, **options):
    builder = Builder(world)
    check_rows(Shop(world, builder.registry, **options), builder, world.store, rows)


def check_server(world, rows, **options):
    _, buildx = serve(world)
    check_rows(Shop(world, buildx.registry, **options), buildx, world.store, rows)


def check_node(world, rows, **options):
    mesh = Mesh(world, 'a')
    jobs = Jobs(world, mesh)
    check_rows(Shop(world, jobs.registry, **options), jobs, mesh['a'].store, rows)


def check_werf(world, rows, has_repo):
    client = WerfClient(world, has_repo)
    for staged in False, True:
        world.store = world.path(f'store-{next(SERIALS)}')
        check_rows(Shop(world, client.registry, is_whole=staged, staged=staged), client, world.store, rows)


def test_a_damaged_layer_is_replaced_before_a_step_runs_on_it(world):
    check_process(world, SOME_ROWS)


def test_a_running_server_finds_damaged_layers(world):
    check_server(world, FEW_ROWS)


def test_a_running_node_finds_damaged_layers(world):
    check_node(world, FEW_ROWS)


@slow
def test_weft_build_finds_damaged_layers_of_local_images(world):
    check_werf(world, FEW_ROWS, has_repo=False)


@slow
def test_weft_build_finds_damaged_layers_of_published_stages(world):
    check_werf(world, FEW_ROWS, has_repo=True)


@slow
def test_damaged_layers_that_were_pushed(world):
    check_process(world, SOME_ROWS, is_whole=True)


@long
def test_every_damage_of_every_layer(world):
    check_process(world, ALL_ROWS)


@long
def test_every_damage_on_a_server(world):
    check_server(world, ALL_ROWS, is_whole=True)


@long
def test_every_damage_on_a_node(world):
    check_node(world, ALL_ROWS)


@long
def test_every_damage_of_local_images(world):
    check_werf(world, ALL_ROWS, has_repo=False)


@long
def test_many_damages_of_published_stages(world):
    check_werf(world, SOME_ROWS, has_repo=True)


@slow
def test_damage_does_not_pass_between_nodes(world):
    mesh = Mesh(world, 'ab')
    jobs = Jobs(world, mesh)
    shop = Shop(world, jobs.registry)
    for damaged, damage in ('a', 'removed'), ('b', 'rewritten'):
        shop.edit()
        only_on(mesh, 'a')
        shop.build(jobs)
        only_on(mesh, 'b')
        if damaged == 'b':
            assert ran(shop.build(jobs)) == 'last'
        harm(mesh[damaged].store, 'built', damage)
        shop.build(jobs, says=f'{damage} on {damaged}')


@slow
def test_damage_does_not_pass_through_a_remote_cache(world):
    builder = Builder(world)
    shop = Shop(world, builder.registry)
    registry_cache, local_cache = both_kinds(world)
    shop.build(builder, registry_cache.write)
    # The first cache has the sound layer already. The second gets it from this store.
    for cache in registry_cache, local_cache:
        harm(world.store, 'built', 'removed')
        shop.build(builder, *cache.both, says=cache.name)
        run, found = builder.with_empty_store().attempt(shop.project, cache.read)
        assert found and not ran(run), run
        shop.check(found, f'a host that imports {cache.name}')


@slow
def test_an_output_of_a_damaged_layer(world):
    """All steps are cache hits, and the layer has no blob yet."""
    builder = Builder(world)
    shop = Shop(world, builder.registry, is_whole=True)
    for kind in OUTPUTS:
        shop.edit()
        builder.build(shop.project, '-o', 'type=cacheonly')
        harm(world.store, 'built', 'rewritten')
        assert files_of_output(world, builder, shop.project, kind) == [NUMBERS] * 2, kind


def copied(builder):
    """A client whose store is a copy: all files have other inodes and ctimes."""
    other = builder.with_empty_store()
    subprocess.run(['cp', '-a', builder.store or builder.world.store, other.store], check=True)
    return other


@slow
def test_a_copied_store_keeps_its_cache_hits_and_is_checked(world):
    builder = Builder(world)
    shop = Shop(world, builder.registry, WRITER, READS, {'kept': WRITTEN})
    shop.build(builder)
    run = shop.build(copied(builder), says='a copy')
    assert (states(run), ran(run)) == (['warm'], 'last'), run
    for place in 'built', 'base':
        harm(world.store, place, 'rewritten')
    shop.build(copied(builder), says='a copy of a damaged store')


def stop_while_reading(process, suffix):
    """Leaves the process stopped, with such a file open. False if it has ended before."""
    while process.poll() is None:
        process.send_signal(signal.SIGSTOP)
        with contextlib.suppress(FileNotFoundError):
            if any(os.readlink(path).endswith(suffix) for path in Path(f'/proc/{process.pid}/fd').iterdir()):
                return True
        process.send_signal(signal.SIGCONT)
        time.sleep(0.002)
    return False


@slow
def test_damage_while_an_import_reads_its_source(world):
    """A new selection is read for its checksum first. With only a new destination, the copy is the first to read."""
    registry, base, repo = started(world)
    library = stapel('library', base, shell={'install': 'mkdir /out; head -c 200000000 /dev/zero > /out/a; seq 1000 > /out/z'})
    project = world.project({'werf.yaml': werf(library)})
    world.build(project, repo)
    for to in 'hashed', 'copied':
        item = {'image': 'library', 'add': '/out', 'to': f'/{to}', 'after': 'setup'}
        edit(project, library, stapel('app', base, **{'import': [item]}))
        process = world.start(project, 'build', repo)
        assert stop_while_reading(process, '/out/a'), finish(process)
        for path in stored(world.store, f'{LAYER}/fs/out/z'):
            zero(path)
        # The next check of the layer must be due when the import ends.
        time.sleep(0.5)
        process.send_signal(signal.SIGCONT)
        assert (run := finish(process)).code == 0, run
        found = tag(world.build(project, repo))
        assert files(registry, 'shop', found)[f'{to}/z'][-1] == sha(NUMBERS.decode()), to
        clean = tag(world.build(project, store=world.path('clean')))
        assert found.partition('-')[0] == clean.partition('-')[0], f'{to}: the stage has a wrong digest'


def test_a_damaged_layer_of_a_linked_target_is_built_again(world):
    """The linked targets have only cache hits, so bake has returned them when a step or the output finds the damage."""
    _, buildx = serve(world)
    directory = buildx.bake_directory({
        'base': ('RUN mkdir /built && seq 1000 > /built/file\n', None), 'middle': ('FROM parent\nRUN touch /middle\n', 'base'),
        'app': ('FROM parent\nARG SERIAL\nRUN cp /built/file /seen\n', 'middle')})
    for serial in 1, 2, 2:
        layout = world.path(f'layout-{next(SERIALS)}')
        run = buildx.start(directory, 'bake', f'--allow=fs.write={world.folder}', f'--set=app.args.SERIAL={serial}',
                           f'--set=app.output=type=oci,tar=false,name={buildx.name("1")},dest={layout}', 'app').finish()
        assert run.code == 0, run
        [found] = buildx.reader.from_layout(layout).values()
        assert found['/built/file'].data == found['/seen'].data == NUMBERS
        harm(world.store, 'built', 'rewritten')
        for path in stored(world.store, 'blobs/sha256/*'):
            path.unlink()

"""Files that another program removed, added or changed, also with size and time kept: the next build has the right files."""
import os
import shutil
import subprocess
from pathlib import Path

import git_servers
from buildx_world import served
from damage_world import CACHE, LAYER, NUMBERS, Jobs, Shop, WerfClient, serve, states, stored
from docker_world import SERIALS, Builder, contents, rewrite
from image_contents import layer_entries
from mesh_world import Mesh
from remote_cache_world import UNWRITABLE, both_kinds, ran
from remote_inputs import Files
from stapel_patches import Patched
from stapel_remotes import BRANCHES, Repo
from step_keys import only_on
from tiers import long, slow
from world import werf


def zero(path):
    rewrite(path, bytes(path.stat().st_size))


def empty(path):
    os.truncate(path, 0)


def keeping_times(change):
    """As `rsync -a` or `tar -x` do, which set the time of a directory after they have changed it."""
    def damage(path):
        before = path.parent.stat()
        change(path)
        os.utime(path.parent, ns=(before.st_atime_ns, before.st_mtime_ns))
    return damage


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
    'delta': f'{LAYER}/delta/app/version',
    'base of a delta': f'{LAYER}/fs/app/file',
    'implied': f'{LAYER}/implied',
    'exact': f'{LAYER}/exact',
}
# Each place and each damage once.
SOME_ROWS = [
    ('built', 'removed'), ('built', 'rewritten, mark touched'), ('base', 'rewritten'), ('base', 'rewritten, mark removed'),
    ('flattened', 'added'), ('part of a flattened layer', 'chmod'), ('implied', 'emptied'), ('exact', 'removed'),
    ('delta', 'rewritten'), ('base of a delta', 'removed with its directory')]
FEW_ROWS = [('built', 'rewritten'), ('base', 'removed'), ('flattened', 'removed')]
ALL_ROWS = [*((place, damage) for place in list(PLACES)[:-2] for damage in DAMAGES),
            ('implied', 'removed'), ('implied', 'emptied'), ('implied', 'rewritten'), ('exact', 'removed')]


def harm(store, place, damage):
    for path in stored(store, PLACES[place]):
        DAMAGES[damage](path)
    # A flattened layer hides what it was made of until it is evicted.
    for path in Path(store).glob('layers/flat-*/') if place in ('implied', 'part of a flattened layer') else []:
        shutil.rmtree(path)


def make_delta(shop, client, store):
    """After damage to a base, the first edit may store a whole layer."""
    for _ in range(2):
        shop.edit()
        shop.build(client)
        if any(path.read_text() == str(shop.version) for path in Path(store).glob(PLACES['delta'])):
            return
    raise AssertionError('no delta layer was stored')


def check_rows(shop, client, store, rows):
    shop.build(client)
    for place, damage in rows:
        if 'delta' in place:
            make_delta(shop, client, store)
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


def files_of_output(world, builder, project, kind):
    """/built and /base of the image, from an output of this kind."""
    target = world.path(f'output-{next(SERIALS)}')
    if kind == 'push':
        # A registry that has seen none of the layers.
        found = Builder(world).image(project)
    elif kind == 'local':
        builder.build(project, '-o', f'type=local,dest={target}')
        return [Path(target, name, 'file').read_bytes() for name in ('built', 'base')]
    elif kind == 'tar':
        builder.build(project, '-o', f'type=tar,dest={target}')
        found = {f'/{path}': item for path, item in layer_entries(Path(target).read_bytes()).items()}
    else:
        builder.build(project, '-t', builder.name('1'), '-o', f'type={kind},dest={target}')
        if os.path.isfile(target):
            shutil.unpack_archive(target, target := f'{target}.d', 'tar', filter='data')
        [found] = builder.reader.from_layout(target).values()
    return [contents(found, name).get('file') for name in ('/built', '/base')]


OUTPUTS = ['push', 'local', 'tar', 'oci', 'oci,tar=false', 'docker']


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


@slow
def test_an_output_of_damaged_blobs(world):
    builder = Builder(world)
    shop = Shop(world, builder.registry, is_whole=True)
    files_of_output(world, builder, shop.project, 'oci')
    for damage in empty, Path.unlink, zero:
        for kind in OUTPUTS:
            for path in stored(world.store, 'blobs/sha256/*'):
                damage(path)
            assert files_of_output(world, builder, shop.project, kind) == [NUMBERS] * 2, (kind, damage.__name__)


@slow
def test_a_remote_cache_gets_no_damaged_blob(world):
    builder = Builder(world)
    shop = Shop(world, builder.registry, is_whole=True)
    shop.build(builder)
    for cache in both_kinds(world):
        for path in stored(world.store, 'blobs/sha256/*'):
            zero(path)
        run = builder.build(shop.project, cache.write, '-o', 'type=cacheonly')
        assert UNWRITABLE not in run.all, run
        cache.check_format()
        assert ran(shop.build(builder.with_empty_store(), cache.read)) == 'last'


@slow
def test_lost_and_empty_blobs_of_local_images(world):
    """Their manifests and configs are blobs, and an export needs those of the base."""
    client = WerfClient(world, has_repo=False)
    check_blobs(Shop(world, client.registry, is_whole=True, staged=True), client, world.store, (Path.unlink, empty))


@slow
def test_damaged_blobs_on_a_node(world):
    """The files of contexts are blobs there."""
    mesh = Mesh(world, 'a')
    jobs = Jobs(world, mesh)
    check_blobs(Shop(world, jobs.registry, start='--mount=source=serial,target=/in'), jobs, mesh['a'].store)


def check_blobs(shop, client, store, damages=(Path.unlink, empty, zero)):
    shop.build(client)
    for damage in damages:
        for is_edited in False, True:
            for path in stored(store, 'blobs/sha256/*'):
                damage(path)
            if is_edited:
                shop.edit()
            shop.build(client, says=f'blobs: {damage.__name__}')


WRITER = f'RUN {CACHE} echo ran-writer && mkdir -p /kept/deep && seq 1000 > /kept/file && cp /kept/file /kept/deep/file\n'
WRITTEN = {'file': NUMBERS, 'deep/file': NUMBERS}
# The last step fails on an empty mount, and not on one that lacks only deep/file.
READS = f'{CACHE} test -e /kept/file &&'


def check_cache_mount(world, client, store):
    shop = Shop(world, client.registry, WRITER, READS, {'kept': WRITTEN})
    shop.build(client)
    for path in stored(store, 'caches/*/**/deep/file'):
        DAMAGES['removed'](path)
    run = shop.build(client, says='a file of the mount is removed')
    assert states(run)[0] == 'empty' and 'writer' in ran(run), run
    run = shop.build(client)
    assert (states(run), ran(run)) == (['warm'], 'last'), run


def test_a_cache_mount_that_lacks_a_file_is_lost(world):
    check_cache_mount(world, Builder(world), world.store)


@slow
def test_a_server_and_a_node_find_a_damaged_cache_mount(world):
    _, buildx = serve(world)
    check_cache_mount(world, buildx, world.store)
    mesh = Mesh(world, 'a')
    check_cache_mount(world, Jobs(world, mesh), mesh['a'].store)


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
    make_delta(shop, builder, world.store)
    run = shop.build(copied(builder), says='a copy')
    assert (states(run), ran(run)) == (['warm'], 'last'), run
    for place in 'built', 'base':
        harm(world.store, place, 'rewritten')
    shop.build(copied(builder), says='a copy of a damaged store')


@slow
def test_a_damaged_download_is_fetched_again(world):
    """Damage that keeps its size and mtime is not detected (Storage.md#changed-files)."""
    builder, web = Builder(world), Files(world)
    web.body, web.headers = NUMBERS, {'ETag': '"1"'}
    for damage in None, Path.unlink, empty, lambda path: path.write_bytes(bytes(len(NUMBERS))):
        for path in stored(world.store, 'downloads/*/' + '?' * 64) if damage else []:
            damage(path)
        name = f'/to-{next(SERIALS)}'
        assert builder.image(builder.directory(f'FROM scratch\nADD {web.url} {name}\n'))[name].data == NUMBERS, damage


def each(pattern, change):
    def damage(clone):
        for path in stored(clone, pattern):
            if path.is_file():
                change(path)
    return damage


def leave_locks(clone):
    """Those of a git that was killed."""
    for name in 'HEAD', 'config', 'packed-refs', 'shallow', 'refs/heads/main', 'refs/remote/HEAD':
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        (clone / f'{name}.lock').touch()


def remove_oldest_pack(clone):
    """It has the file that no later commit changes, and a fetch does not miss it."""
    min(stored(clone, 'objects/pack/*.pack'), key=lambda path: path.stat().st_mtime_ns).unlink()


CLONE_DAMAGES = {
    'an old pack is gone': remove_oldest_pack,
    'stale locks': leave_locks,
    'no objects': each('objects/**/*', Path.unlink),
    'empty packs': each('objects/pack/*.pack', empty),
    'zeroed packs': each('objects/pack/*.pack', zero),
    'no pack index': each('objects/pack/*.idx', Path.unlink),
    'empty references': each('refs/**/*', empty),
    'empty HEAD': each('HEAD', empty),
    'no config': each('config', Path.unlink),
}


def check_clones(world, build, place, damages):
    """`build` takes the repository and its URL, and gives the bytes of its files `old` and `new` in the image."""
    server = git_servers.Daemon(world)
    library = git_servers.repository(world, 'library.git', {'Dockerfile': 'FROM scratch\nCOPY old new /\n', 'old': NUMBERS})

    def check(says):
        git_servers.push(library, {'new': says})
        assert build(server.url(library), says) == [NUMBERS, says.encode()], says

    check('a new clone')
    check('a second pack')
    for name in damages:
        [clone] = stored(place(), 'weft/remotes/*.git')
        CLONE_DAMAGES[name](clone)
        check(name)


def check_git_context(world, damages):
    builder = Builder(world)

    def build(url, says):
        run, found = builder.attempt(world, context=url)
        assert found, f'{says}: {run}'
        return [found['/old'].data, found['/new'].data]

    check_clones(world, build, lambda: world.store, damages)


def test_a_damaged_clone_is_fetched_again(world):
    check_git_context(world, ['an old pack is gone', 'stale locks'])


@slow
def test_every_damage_of_a_clone(world):
    check_git_context(world, CLONE_DAMAGES)


@slow
def test_a_damaged_clone_of_a_git_mapping_is_fetched_again(world):
    builder, project = Builder(world), world.project(BRANCHES)

    def build(url, says):
        # A new destination, so that all files are read.
        to = f'/to-{next(SERIALS)}'
        project.write({'werf.yaml': werf(f'image: app\nfrom: {builder.base}\ngit: [{{url: "{url}", branch: main, to: {to}}}]')})
        project.commit()
        repo.build(project)
        found = builder.reader.from_registry(builder.registry, 'shop', repo.rows['app']['DockerTag'])
        return [contents(found, to).get(name) for name in ('old', 'new')]

    repo = Repo(world, builder.registry)
    check_clones(world, build, lambda: f'{project.folder}/.git', CLONE_DAMAGES)


def test_buildx_sees_an_edit_that_keeps_size_time_and_mode(world):
    _, buildx = served(world)
    directory = buildx.directory('FROM scratch\nCOPY file /\n', {'file': 'one'})
    assert buildx.image(directory)['/file'].data == b'one'
    rewrite(directory.path('file'), b'two')
    assert buildx.image(directory)['/file'].data == b'two'


@slow
def test_a_patch_sees_a_write_that_keeps_size_and_time(world):
    """A command writes a file that a later commit removes from git, so a clean build still has it."""
    script = 'cd /app; touch -r tools /time; touch -r out /time; echo new > out; touch -r /time out; rm /time'
    app = Patched(world, {'tools/setup': script, 'out': 'old\n'}, shell={'install': 'true', 'setup': 'sh /app/tools/setup'})
    app.build()
    assert app.after({'out': None}) == ['setup'] and 'app/out' in app.files

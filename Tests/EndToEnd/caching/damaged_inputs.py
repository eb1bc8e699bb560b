"""Cache mounts, downloads and git clones that another program changed: the next build has the right files."""
from pathlib import Path

from mesh_world import Mesh
from support import git_servers
from support.damage_world import NUMBERS, READS, WRITER, WRITTEN, Jobs, Shop, empty, keeping_times, serve, states, stored, zero
from support.docker_world import SERIALS, Builder, contents
from support.file_server import Files
from support.remote_cache_world import ran
from support.stapel_world import BRANCHES, Repo
from tiers import slow
from world import werf


def check_cache_mount(world, client, store):
    shop = Shop(world, client.registry, WRITER, READS, {'kept': WRITTEN})
    shop.build(client)
    for path in stored(store, 'caches/*/**/deep/file'):
        keeping_times(Path.unlink)(path)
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


@slow
def test_a_damaged_download_is_fetched_again(world):
    builder, web = Builder(world), Files(world)
    web.body, web.headers = NUMBERS, {'ETag': '"1"'}
    for damage in None, Path.unlink, empty, zero, lambda path: path.write_bytes(bytes(len(NUMBERS))):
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

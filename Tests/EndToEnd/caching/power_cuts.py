"""Power cuts, as copies of a mounted ext4 image: the next build succeeds with the right files, and a reboot loses nothing."""
import time
from pathlib import Path

from mesh_world import NET, Mesh, within
from support import git_servers
from support.damage_world import CACHE, LARGE, LAYER, NUMBERS, Jobs, Shop, WerfClient, serve, states, stored
from support.disk_images import Disk
from support.docker_world import SERIALS, SETTLE_SECONDS, Builder, Directory, WebServer, rewrite
from support.file_server import Files
from support.remote_cache_world import RegistryCache, ran, restored
from support.rootless_user import become_user
from tiers import long, slow


def is_record(path):
    """Not the content of a layer, mirror, blob, clone, download or cache mount, but what may vouch for one."""
    is_download = path.parts[-3] == 'downloads' and path.name != 'record'
    return not is_download and {'fs', 'blobs', 'objects', 'packages'}.isdisjoint(path.parts)


class Site:
    """A `Shop` that also has a download, a git repository, a mirror of its context and a cache mount.

    The step that writes the mount acts like a package manager: a package that has its name counts as whole. It then asks a web
    server for a page, and so waits while a test cuts the power.
    """

    def __init__(self, world, registry, mesh=None, **options):
        def on_client(make):
            return within(mesh.space('me'), make) if mesh else make()

        self.during_step = lambda: None
        pages = {'pause': lambda: self.during_step() or b''}
        pause = within(mesh.hub, lambda: WebServer(world, pages, f'{NET}.1')) if mesh else WebServer(world, pages)
        self.web, self.git = on_client(lambda: Files(world)), on_client(lambda: git_servers.Daemon(world))
        self.library = git_servers.repository(world, f'library-{next(SERIALS)}.git', {'old': NUMBERS})
        steps = (
            f'ADD --chmod=644 {self.web.url} /download/\nADD {self.git.url(self.library)}#COMMIT /library\n'
            f'RUN {"" if mesh else "--network=host"} {CACHE} echo ran-writer && mkdir -p /kept/packages && cd /kept/packages && '
            'name=$(cat /app/version) && { [ -e $name ] || { seq 1000 > new && mv new $name; }; } && '
            f'busybox wget -qO- {pause.url}/pause\n')
        start = (f'{CACHE} --mount=source=src,target=/mirror '
                 'mkdir /package && cp /kept/packages/$(cat /app/version) /package/file &&')
        more = dict.fromkeys(['download', 'library', 'mirror', 'package'])
        self.shop = Shop(world, registry, steps, start, more, flags=['--allow=network.host'], **options)
        self.dockerfile = Path(self.shop.project.folder, 'Dockerfile').read_text()

    def edit(self):
        """Gives each input a new content."""
        self.shop.edit()
        version = b'%d' % self.shop.version
        self.web.body, self.web.headers = NUMBERS + version, {'ETag': f'"{self.shop.version}"'}
        commit = git_servers.push(self.library, {'new': version})
        self.shop.project.write({'Dockerfile': self.dockerfile.replace('COMMIT', commit)})
        self.shop.more = {'download': {'file': self.web.body}, 'library': {'old': NUMBERS, 'new': version},
                          'mirror': {'large': LARGE, 'file': NUMBERS, 'version': version}, 'package': {'file': NUMBERS}}

    def cuts(self, disk, client, shares):
        """Builds an edit, and gives a name and an image for each cut during and after that build."""
        cuts = {}
        self.edit()
        self.during_step = lambda: cuts.update({'during a step': disk.cut()})
        self.shop.build(client)
        self.during_step = lambda: None
        assert cuts, 'the step did not run'
        cuts['after a build'] = disk.cut()
        cuts['with only the records written'] = disk.cut(is_record)
        for share in shares:
            image = disk.cut(lambda _, share=share: disk.world.random.random() < share)
            cuts[f'with {share:.0%} of the other files written'] = image
        return cuts


class Process:
    """A host with its store on the disk, where each build is a process of its own. `start` gives a client."""

    def __init__(self, world, disk, client=None):
        world.store, self.client = disk.store, client or Builder(world)
        self.registry, self.mesh = self.client.registry, None

    def start(self):
        return self.client

    def stop(self):
        pass


class Served(Process):
    def start(self):
        self.server, client = serve(self.client.world, self.registry)
        return client

    def stop(self):
        self.server.stop()


class OnNode:
    def __init__(self, world, disk):
        self.mesh = Mesh(world, 'a', start=False)
        self.mesh['a'].store, self.client = disk.store, Jobs(world, self.mesh)
        self.registry = self.client.registry

    def start(self):
        self.mesh.start()
        return self.client

    def stop(self):
        assert self.mesh['a'].stop() == 0


def check_cuts(world, disk, host, rounds=1, shares=(), **options):
    """The first round cuts the first build of a store that has only the base. Later ones cut an update of a used store."""
    site, client = Site(world, host.registry, host.mesh, **options), host.start()
    # weft syncs the whole file system when it has unpacked a base.
    Shop(world, host.registry).build(client)
    disk.sync()
    for number in range(rounds):
        for name, image in site.cuts(disk, client, shares).items():
            host.stop()
            disk.boot(image)
            client = host.start()
            site.shop.build(client, says=f'round {number}, a cut {name}')
    return site


def check_reboot(disk, host, site):
    def files():
        paths = [path for name in ('base', 'built') for path in stored(disk.store, f'{LAYER}/fs/{name}/file')]
        return {(path, path.stat().st_ino, path.stat().st_ctime_ns) for path in paths}

    # A client of a mesh has the clone and the download.
    def transfers():
        return None if host.mesh else (site.git.fetches, site.web.sent)

    site.edit()
    site.shop.build(host.start())
    host.stop()
    before = files(), transfers()
    disk.boot()
    run = site.shop.build(host.start(), says='a reboot')
    assert (ran(run), states(run)) == ('last', ['warm']), run
    assert (files(), transfers()) == before


def check_host(world, kind, **options):
    disk = Disk(world)
    host = kind(world, disk)
    site = check_cuts(world, disk, host, **options)
    host.stop()
    check_reboot(disk, host, site)


def test_a_power_cut_costs_only_time(world):
    disk = Disk(world)
    check_cuts(world, disk, Process(world, disk))


def test_a_reboot_loses_nothing(world):
    disk = Disk(world)
    host = Process(world, disk)
    check_reboot(disk, host, Site(world, host.registry))


@slow
def test_power_cuts_of_a_server(world):
    check_host(world, Served, rounds=2)


@slow
def test_power_cuts_of_a_node(world):
    check_host(world, OnNode)


@slow
def test_power_cuts_of_weft_build(world):
    disk = Disk(world)
    for has_repo in False, True:
        disk.store = f'{disk.place}/store-{next(SERIALS)}'
        check_cuts(world, disk, Process(world, disk, WerfClient(world, has_repo)), is_whole=True, staged=True)


@long
def test_power_cuts_that_keep_random_files(world):
    check_host(world, Process, rounds=8, shares=(0.3, 0.5, 0.7), is_whole=True)


@long
def test_power_cuts_of_a_node_that_keep_random_files(world):
    check_host(world, OnNode, rounds=3, shares=(0.3, 0.7), is_whole=True)


@slow
def test_a_restored_cache_mount_is_whole_after_a_power_cut(world):
    """The step syncs its package, so only weft's own copy of it can be lost."""
    disk, cache = Disk(world), RegistryCache(world.registry())
    builder = Process(world, disk).client
    fetch = '[ -e /kept/packages/file ] || { mkdir -p /kept/packages; seq 1000 | dd of=/kept/packages/file conv=fsync; }'
    shop = Shop(world, builder.registry, start=f'{CACHE} {fetch};', more={'kept': {'packages/file': NUMBERS}})
    Shop(world, builder.registry).build(builder)
    disk.sync()
    shop.build(builder.with_empty_store(), *cache.both)
    assert restored(shop.build(builder, *cache.both))
    for name, image in {'a cut': disk.cut(), 'a cut with only the records written': disk.cut(is_record)}.items():
        disk.boot(image)
        shop.build(builder, *cache.both, says=name)
        shop.build(builder.with_empty_store(), cache.read, says=f'a new host after {name}')


@slow
def test_the_clone_of_a_git_context_after_a_power_cut(world):
    disk, server = Disk(world), git_servers.Daemon(world)
    builder = Process(world, disk).client
    library = git_servers.repository(world, 'library.git', {'Dockerfile': 'FROM scratch\nCOPY old new /\n', 'old': NUMBERS})
    # The first cut follows the making of the clone, and the second a fetch into it.
    for text in 'one', 'two', 'three':
        git_servers.push(library, {'new': text})
        found = builder.image(library, context=server.url(library))
        assert (found['/old'].data, found['/new'].data) == (NUMBERS, text.encode())
        disk.boot(disk.cut())


@slow
def test_a_new_rootless_store_after_a_power_cut(world):
    """The store has a record of its subordinate IDs, and refuses all builds if that differs."""
    disk = Disk(world)
    builder = Process(world, disk).client
    directory = builder.directory('FROM scratch\nCOPY file /\n', {'file': NUMBERS})
    become_user(world).own(disk.place, directory.folder)
    builder.image(directory)
    disk.boot(disk.cut())
    assert builder.image(directory)['/file'].data == NUMBERS


@slow
def test_a_context_file_that_lost_its_last_write(world):
    """ext4 commits the ctime of an overwritten file before its bytes. The store is on another disk, and loses nothing."""
    disk, builder = Disk(world), Builder(world)
    directory = Directory(f'{disk.place}/context', {'Dockerfile': 'FROM scratch\nCOPY file /\n', 'file': 'old'})
    disk.sync()
    rewrite(directory.path('file'), b'new')
    image = disk.cut()
    time.sleep(SETTLE_SECONDS)
    assert builder.image(directory)['/file'].data == b'new'
    disk.boot(image)
    assert builder.image(directory)['/file'].data == Path(directory.path('file')).read_bytes()

"""Where a store, a home directory and etcd may be, and file systems that cannot hold a store."""
import glob
import os
import subprocess

from mesh_world import Mesh
from services import wait_until
from support.kernel_probes import AWKWARD, LOOK, SEEN, ordinary_project
from tiers import quick
from traces import areas
from world import SHELL, busybox, finish, image, need, werf


def small_project(world):
    return world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN echo ran > /file\n', 'werf.yaml': werf(image('app'))})


def plain(world, folder, *words, **variables):
    """A run with these words only."""
    return finish(subprocess.Popen(
        [world.program, *words], cwd=folder, env=world.environment(**variables), stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))


def mount(world, kind):
    """A new directory with an empty file system of this kind."""
    lower, upper, work, target = (world.path(kind, name) for name in ('lower', 'upper', 'work', 'mounted'))
    for path in (lower, upper, work, target):
        os.makedirs(path)
    options = ['-o', f'lowerdir={lower},upperdir={upper},workdir={work}'] if kind == 'overlay' else []
    subprocess.run(['mount', '-t', kind, kind, *options, target], check=True)
    return target


@quick
def test_a_relative_store_with_any_name_serves_every_command(world):
    """It is inside the project, has no parent directories, and git is not told to ignore it."""
    project, registry = ordinary_project(world), world.registry()
    world.store = AWKWARD
    assert world.weft(project, 'run', 'app', '--', 'sh', '-c', LOOK).output.split() == SEEN
    assert project.git('status', '--porcelain') == ''
    world.weft(project, 'build', '--check-built-images')
    world.weft(project, 'explain', 'app')
    world.weft(project, 'export', 'app', f'--tag={registry.host}/exported:1')
    assert os.listdir(os.path.join(project.folder, AWKWARD, 'layers'))
    run = plain(world, project.folder, 'host', 'cleanup', f'--backend-storage-path={AWKWARD}', '--budget=0B', '--images')
    assert run.code == 0 and 'used in the last 10 minutes' in run.output, run


def test_a_store_behind_a_link_with_runc_and_another_project_directory(world):
    project = small_project(world)
    os.makedirs(world.path('disk:1/below'))
    os.symlink('disk:1/below', world.path('link'))
    need('runc')
    run = plain(world, world.folder, 'run', 'app', '--dev', f'--dir={project.folder}', '--backend-storage-path=link/../store/',
                '--', 'cat', '/file', WEFT_OCI_RUNTIME='runc')
    assert (run.code, run.output) == (0, 'ran\n'), run
    assert os.listdir(world.path('disk:1/store/layers')) and not os.path.exists(world.path('store'))


def test_a_store_that_cannot_be_created_is_named(world):
    project = small_project(world)
    world.fails(project, 'build', store='busybox/below/store', says=('busybox/below/store', 'Not a directory'))


def test_a_home_directory_that_does_not_exist(world):
    project, home = small_project(world), world.path('no/such/home')
    run = plain(world, project.folder, 'build', f'--backend-storage-path={world.store}', HOME=home)
    assert run.code == 0 and os.listdir(home + '/.werf/service/locks'), run
    run = plain(world, project.folder, 'digest', '.', HOME=world.path('no/other/home'))
    assert run.code == 0, run
    run = plain(world, project.folder, 'build', f'--backend-storage-path={world.store}', HOME='/dev/null')
    assert run.code == 1 and '--home-dir' in run.errors, run


def test_a_file_system_without_overlays_is_named_at_the_first_cache_miss(world):
    project, registry = small_project(world), world.registry()
    repo = f'--repo={registry.host}/shop'
    world.weft(project, 'build', repo)
    for kind, cause in (('overlay', 'is on overlayfs'), ('ramfs', 'without trusted extended attributes')):
        store = mount(world, kind) + '/store'
        world.weft(project, 'build', repo, store=store)
        says = (f'the store {store} ', cause, '--backend-storage-path', 'volume')
        world.fails(project, 'build', store=store, says=says)
        world.fails(project, 'run', 'app', repo, '--', 'true', store=store, says=says)
        assert not os.listdir(store + '/layers') and not areas(store)


def test_a_node_refuses_a_store_on_overlayfs(world):
    mesh = Mesh(world, 'a', start=False)
    node = mesh['a']
    node.store = mount(world, 'overlay') + '/not/yet'
    node.start(waits=False)
    assert node.process.wait(120) == 1 and f'the store {node.store} is on overlayfs' in node.log, node.log
    run = plain(world, world.folder, 'node', '--config=mesh/a.yaml', '--check')
    assert run.code == 1 and f'the store {node.store} is on overlayfs' in run.errors, run
    assert os.listdir(world.path('overlay/mounted')) == []


def test_a_voter_with_a_relative_store_and_etcd_on_the_path(world):
    mesh = Mesh(world, 'a', start=False, voters='a')
    node, etcd, programs = mesh['a'], os.path.realpath(need('etcd')), world.path('programs')
    os.mkdir(programs)
    subprocess.run(['cp', etcd, programs + '/etcd'], check=True)
    # The test has a mount namespace of its own.
    for path in {etcd, *map(os.path.realpath, glob.glob('/usr/bin/etcd') + glob.glob('/usr/local/bin/etcd'))}:
        subprocess.run(['mount', '--bind', '/dev/null', path], check=True)
    node.store = '../nodes/' + AWKWARD
    launch = node.launch
    node.launch = lambda config, **variables: launch(os.path.relpath(config, world.folder), **variables)
    node.start(PATH=f'{programs}:{os.environ["PATH"]}')
    wait_until(lambda: mesh.weft('mesh', 'ledger', 'init').code == 0, 'the voter runs etcd', 120)
    project = ordinary_project(world)
    flags = mesh.flags(work={'here': 'never'})
    assert world.weft(project, 'run', 'app', *flags, '--', 'sh', '-c', LOOK).output.split() == SEEN
    assert node.titles(that='built') and os.listdir(world.path('nodes', AWKWARD, 'layers')), node.log
    run = plain(world, world.folder, 'node', '--config=mesh/a.yaml', '--check')
    assert run.code == 1 and 'etcd' in run.errors and 'PATH' in run.errors, run

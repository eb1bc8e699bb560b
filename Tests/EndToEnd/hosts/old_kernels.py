"""Kernels older than the host's: Debian 12's own under QEMU, and others imitated by a seccomp filter."""
import re
import shlex
import shutil
import sys

from images import HandMade, entry, shell_layer, tar
from mesh_world import CLIENT, Mesh, built_by
from support.kernel_probes import AWKWARD, FILTER, LOOK, SEEN, ordinary_project
from support.store_index import step_records
from support.virtual_machine import VirtualMachine
from tiers import long, quick, slow
from traces import assert_clean
from world import RUN_SECONDS_MAX, SHELL, busybox, image, werf

# The same on every architecture.
CALLS = {'fsopen': 430, 'close_range': 436, 'openat2': 437, 'mount_setattr': 442}
# Linux 5.10 ends with process_madvise(2), 440. From 512 on, the numbers are those of x32.
CALLS_AFTER_5_10 = range(441, 512)
DOCKER_LAYERS_MAX = 127
ORDINARY_LAYERS = 10


def without(*calls):
    """Begins a command line."""
    return [sys.executable, '-c', FILTER, ','.join(str(CALLS[call]) for call in calls)]


def deep_project(world):
    """A project whose image has as many layers as Docker allows, a command to run in it, and the words that it prints."""
    copies = DOCKER_LAYERS_MAX - ORDINARY_LAYERS - 1
    more = ''.join(f'COPY word /copies/{n}\n' for n in range(copies)) + 'RUN ls /copies | wc -l > /count\n'
    count = '; grep -o "lowerdir=[^,]*" /proc/mounts | tr : "\\n" | wc -l'
    return ordinary_project(world, more), LOOK + ' /count' + count, [*SEEN, str(copies), str(DOCKER_LAYERS_MAX)]


@long
def test_debian_12s_kernel_builds_as_many_layers_as_docker(world):
    machine = VirtualMachine(world)
    project, look, seen = deep_project(world)
    shutil.copytree(project.folder, machine.root + '/project')
    machine.write('/node.yaml', f'name: a\nstore: /{AWKWARD}\n')
    run = machine.run(f'''
        cd /project
        uname -r | cut -d. -f1,2
        store={shlex.quote('--backend-storage-path=/' + AWKWARD)}
        weft build "$store" >&2
        WEFT_OCI_RUNTIME=runc weft run app "$store" --log-quiet -- sh -c '{look}'
        weft node --config /node.yaml --check >&2
        mkdir /lower /upper /work /container
        mount -t overlay overlay -o lowerdir=/lower,upperdir=/upper,workdir=/work /container
        ! weft build --backend-storage-path=/container/store >&2
    ''')
    assert run.code == 0 and run.output.split() == ['6.1', *seen], run
    assert 'stages run in user namespaces' in run.errors and 'is on overlayfs' in run.errors, run
    assert 'WARNING' not in run.errors, run
    # Levels up to 4 are warnings and errors.
    assert not [line for line in run.kernel_log if re.match('<[0-4]>|.*overlay', line)], run.kernel_log


@quick
def test_as_many_layers_as_docker_without_the_new_mount_api(world):
    world.prefix, world.store = without('fsopen'), world.path(AWKWARD)
    project, look, seen = deep_project(world)
    run = world.weft(project, 'run', 'app', '--', 'sh', '-c', look, timeout=600)
    assert run.output.split() == seen, run


def test_builds_do_without_mount_setattr_and_close_range(world):
    world.prefix = without('mount_setattr', 'close_range')
    project = ordinary_project(world)
    assert world.weft(project, 'run', 'app', '--', 'sh', '-c', LOOK).output.split() == SEEN
    assert_clean(world)


def test_a_node_with_user_namespaces_names_mount_setattr(world):
    mesh = Mesh(world, 'a', start=False)
    inside = mesh.inside
    mesh.inside = lambda name: inside(name) + without('mount_setattr')
    mesh['a'].start(waits=False)
    assert mesh['a'].process.wait(120) == 1
    for text in ('mount_setattr', 'Linux 5.19', 'users: auto'):
        assert text in mesh['a'].log, mesh['a'].log


@slow
def test_a_voter_builds_and_keeps_the_ledger_with_the_calls_of_linux_5_10(world):
    mesh = Mesh(world, 'a', start=False, voters='a', classes=[{'name': 'default', 'users': 'auto', 'publish': ['**']}])
    repo, inside = f'{mesh.registry().host}/shop', mesh.inside
    mesh.inside = lambda name: [*inside(name), sys.executable, '-c', FILTER, ','.join(map(str, CALLS_AFTER_5_10))]
    world.prefix = mesh.inside(CLIENT)
    mesh.start()
    made = mesh.weft('mesh', 'ledger', 'init', timeout=RUN_SECONDS_MAX)
    assert made.code == 0, f'{made}\n{mesh["a"].log[-2000:]}'
    run = mesh.build(ordinary_project(world), f'--repo={repo}', '--insecure-registry', mesh=mesh.flags(work={'here': 'never'}))
    assert set(built_by(run)) == {'a'}, run
    assert repo in mesh.weft('mesh', 'ledger', 'show').output


@slow
def test_without_openat2_only_cache_hits_work(world):
    registry = world.registry()
    base = HandMade([shell_layer(busybox()), tar([entry('deep/file', b'x')])]).push(registry, 'base', '1')
    project = world.project({
        '.gitignore': 'added\n', 'added/deep/file': 'x', 'Dockerfile': SHELL + 'COPY added /added\n', 'busybox': busybox(),
        'Dockerfile.base': f'FROM {base}\n',
        'werf.yaml': werf(image('app', contextAddFiles=['added/deep']), image('base', 'Dockerfile.base')),
        'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {dockerfile: {allowContextAddFiles: [added/deep]}}\n'})
    says = ('openat2', 'Linux 5.6')
    world.prefix = without('openat2')
    for name in ('app', 'base'):
        world.fails(project, 'build', name, says=says)
    assert not step_records(world.store)
    world.prefix = []
    built = world.build(project)
    world.prefix = without('openat2')
    reused = world.build(project)
    assert [row['DockerTag'] for row in reused.report['Images'].values()] == [
        row['DockerTag'] for row in built.report['Images'].values()]
    world.fails(project, 'run', 'app', '--', 'true', says=says)
    assert_clean(world)

"""A node whose disk is full of cached data, all of it seconds old, keeps building."""
import glob
import os
import subprocess

from full_disk import disk
from images import HandMade, entry, shell_layer, tar
from mesh_nodes import fetched, listening
from mesh_world import SLOTS, Mesh
from services import wait_until
from tiers import long, slow
from world import SHELL, busybox, finish, image, werf

MIB = 1 << 20
WAIT_SECONDS_MAX = 120


class SmallNode:
    """The only node of a mesh, and a project whose client runs no steps."""

    def __init__(self, world, mib, **capacity):
        self.world = world
        self.mesh = Mesh(world, 'a', start=False, capacity={'slots': SLOTS, 'memory': '1GiB', **capacity})
        self.node = self.mesh['a']
        disk(world, self.node.store, mib)
        listening(self.mesh)
        self.flags = self.mesh.flags(work={'here': 'never'})
        self.count = 0

    def project(self, steps, **files):
        self.count += 1
        files = {'busybox': busybox(), 'Dockerfile': SHELL + steps, 'werf.yaml': werf(image('app')), **files}
        return self.world.project(files, folder=f'project{self.count}')

    def build(self, steps, **files):
        project = self.project(steps, **files)
        self.mesh.build(project, mesh=self.flags)
        return project

    def output(self, project, command):
        return self.world.weft(project, 'run', 'app', '--', 'sh', '-c', command).output.strip()

    def stored(self, pattern):
        return glob.glob(f'{self.node.store}/{pattern}')

    def is_full(self):
        return self.mesh.status()['a']['full']


def test_layers_contexts_and_cache_mounts_are_evicted(world):
    small = SmallNode(world, 120, reserve='60MiB')
    for number in range(7):
        project = small.build(
            f'COPY source /\nRUN --mount=type=cache,id={number},target=/c cp /source /c/kept{number}; cp /source /copy{number}\n',
            source=bytes([number]) * 4 * MIB)
    assert small.output(project, 'cmp /source /copy6 && wc -c < /copy6') == str(4 * MIB)
    for kind in ('layer', 'blob', 'cache'):
        wait_until(lambda kind=kind: f'weft_evicted_bytes_total{{kind="{kind}"}}' in fetched(small.mesh, 'a', '/metrics')[1],
                   f'an evicted {kind}')
    # Each cache has its directory, a lock, a record and a history.
    wait_until(lambda: len(small.stored('caches/*')) == 4 * len(small.stored('caches/*/')), 'no file without its cache')
    assert not small.is_full()


@slow
def test_a_running_build_keeps_its_layers_and_cache_mount(world):
    """They are the oldest data of the store. The layer with /early is not mounted while the others build."""
    small = SmallNode(world, 120, reserve='60MiB')
    project = small.project(
        'RUN echo early > /early\n' + SHELL + 'COPY --from=0 /early /first\n'
        'RUN --mount=type=cache,target=/c touch /c/go; echo cached > /c/started; '
        'until [ -s /c/go ]; do sleep 0.1; done; cp /c/started /\n'
        'COPY --from=0 /early /second\n')
    process = small.mesh.start_build(project, mesh=small.flags)
    wait_until(lambda: small.stored('caches/*/*/started'), 'the step that waits', WAIT_SECONDS_MAX)
    for number in range(5):
        small.build(f'RUN dd if=/dev/zero of=/big{number} bs=1M count=10\n')
    wait_until(lambda: len(small.stored('layers/*/fs/big?')) < 5, 'an eviction', WAIT_SECONDS_MAX)
    assert small.stored('layers/*/fs/early')
    os.truncate(os.path.dirname(small.stored('caches/*/*/started')[0]) + '/go', 1)
    run = finish(process)
    assert run.code == 0, run
    assert small.output(project, 'cat /second /started') == 'early\ncached'


@long
def test_inodes_are_freed(world):
    small = SmallNode(world, 200)
    subprocess.run(['mount', '-o', 'remount,nr_inodes=3000', small.node.store], check=True)
    for number in range(20):
        project = small.build(f'RUN mkdir /d{number} && cd /d{number} && touch $(seq 150)\n')
    assert small.output(project, 'ls /d19 | wc -l') == '150'
    assert len(small.stored('layers/*/fs/d[0-9]*')) < 20


@long
def test_a_step_may_need_most_of_the_disk_at_once(world):
    """With the default reserve. It writes faster than eviction frees."""
    small = SmallNode(world, 120)
    for number in range(4):
        small.build(f'RUN dd if=/dev/zero of=/big{number} bs=1M count=18\n')
    project = small.build('RUN sleep 2; dd if=/dev/zero of=/big bs=1M count=90\n')
    assert small.output(project, 'wc -c < /big') == str(90 * MIB)


@long
def test_a_build_may_be_larger_than_the_disk(world):
    """Each stage needs only the one before it."""
    small = SmallNode(world, 120, reserve='60MiB')
    step = 'RUN dd if=/dev/zero of=/big bs=1M count=16 && echo {} >> /log\n'
    project = small.build(step.format(0) + ''.join(f'{SHELL}COPY --from={n} /log /\n{step.format(n + 1)}' for n in range(5)))
    assert small.output(project, 'cat /log').split() == list('012345')


@long
def test_a_base_that_is_too_large_leaves_no_downloads_behind(world):
    small = SmallNode(world, 40, reserve='4MiB')
    layers = [tar([entry(f'noise{number}', os.urandom(30 * MIB))]) for number in range(3)]
    base = HandMade([shell_layer(busybox()), *layers]).push(small.mesh.registry(), 'base', 'noise')
    project = small.project('', Dockerfile=f'FROM {base}\nRUN true\n')
    world.fails(project, 'build', *small.flags, '--insecure-registry', says='no space is left')
    assert 'stage could not run' in small.node.log, 'the node did not pull the base itself'
    assert small.stored('partial/*') == []
    assert small.output(small.build('RUN echo one > /one\n'), 'cat /one') == 'one'


@slow
def test_a_node_is_full_only_while_eviction_cannot_help(world):
    small = SmallNode(world, 64, reserve='32MiB')
    small.build('RUN echo one > /one\n')
    with open(f'{small.node.store}/ballast', 'wb') as file:
        file.write(bytes(40 * MIB))
    wait_until(small.is_full, 'the node says that it is full', WAIT_SECONDS_MAX, pause=0.2)
    os.unlink(file.name)
    assert not small.is_full()
    assert small.output(small.build('RUN echo two > /two\n'), 'cat /two') == 'two'

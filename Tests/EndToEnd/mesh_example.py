"""The example monorepo over a mesh while something happens to one of its nodes: the images are those that one host makes."""
import itertools, os, shutil, subprocess
from mesh import assert_same_images, described
from mesh_faults import small_disk
from mesh_world import SLOTS, Mesh, Node, built_by
from services import wait_until
from tiers import long
from world import SHELL, busybox, finish, image, werf

EXAMPLE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../cluster-config/example')
# They hold tags of others, and those are each build's own.
NAMING_OTHERS = {'migrations', 'release'}
# Until the example's first image is made, which all others stand on.
BASE_SECONDS_MAX = 60
DISK_MIB = 64


def small_disks(mesh):
    for node in mesh.nodes.values():
        small_disk(mesh.world, node, DISK_MIB)
        # A stage that fails frees less than the reserve: the disk stays full.
        node.settings = {'capacity': {'slots': SLOTS, 'memory': '1GiB', 'reserve': '8MiB'}}


def fill(node):
    """Its disk, to the last page."""
    def is_full():
        # Again each time: eviction frees some of it.
        subprocess.run(['dd', 'oflag=append', 'conv=notrunc', 'if=/dev/zero', f'of={node.store}/ballast', 'bs=64K',
                        f'count={DISK_MIB * 16}'], capture_output=True)
        return node.mesh.status()[node.name]['full']
    wait_until(is_full, f'{node.name} says that its disk is full', 120, pause=0.2)


def wrong_clocks(mesh):
    """No node has the time of the client, nor that of its neighbours."""
    for node, seconds in zip(mesh.nodes.values(), itertools.cycle((3600, -120))):
        node.start(**mesh.clock(seconds))


# What happens to a node that builds (`strike`), or to all before they start, and whether the build loses the node by it.
FAULTS = {
    'one_is_killed': {'strike': Node.kill, 'is_lost': True},
    'one_is_paused': {'strike': Node.pause, 'is_lost': True},
    'one_is_cut_off': {'strike': Node.cut, 'is_lost': True},
    'one_is_heard_by_nobody': {'strike': Node.mute, 'is_lost': True},
    'one_has_a_slow_link': {'strike': lambda node: node.slow('4mbit')},
    'one_has_a_full_disk': {'before': small_disks, 'strike': fill},
    'none_has_the_right_time': {'before': wrong_clocks},
}
# Tried whenever tests are; with five nodes all are long.
SHORT = {'one_is_killed'}


def builders(mesh):
    """Nodes that began with a stage on top of the first image: they have layers that others need."""
    return [node for node in mesh.nodes.values() if any(not title.startswith('base/') for title in node.titles())]


def example(world, names, strike=lambda node: None, before=lambda mesh: None, is_lost=False):
    mesh = Mesh(world, names, start=False)
    before(mesh)
    mesh.start()
    ours = world.project({}, name='harbour')
    shutil.copytree(EXAMPLE, ours.folder, dirs_exist_ok=True)
    ours.write({'base/busybox': busybox()})
    ours.commit()
    process = mesh.start_build(ours)
    wait_until(lambda: builders(mesh) or process.poll() is not None, 'a stage on top of the first image', BASE_SECONDS_MAX)
    assert process.poll() is None, finish(process)
    node = builders(mesh)[0]
    strike(node)
    run = finish(process)
    assert run.code == 0, run
    if is_lost:
        assert f'node {node.name} was lost' in run.all, run
        assert len(set(built_by(run)) - {node.name, ''}) >= 2, f'the others did not share the work: {built_by(run)}'
    else:
        mesh.wait_for_members({name: 'alive' for name in names})
    alone = world.path('store-alone')
    rows = world.build(ours, store=alone).report['Images']
    images = {name for name in rows if '/stage/' not in name} - NAMING_OTHERS
    assert_same_images(described(world, ours, names=images), described(world, ours, names=images, store=alone))


@long
def test_many_input_layers_are_evicted_at_once(world):
    """More of them than a stage has attempts."""
    mesh = Mesh(world, 'ab', start=False)
    small_disks(mesh)
    mesh.start()
    steps = ''.join(f'RUN echo {number} >> /numbers\n' for number in range(12)) + 'RUN sleep 8; echo end >> /numbers\n'
    ours = world.project({'busybox': busybox(), 'Dockerfile': SHELL + steps, 'werf.yaml': werf(image('app'))})
    process = mesh.start_build(ours)

    def running():
        return [node for node in mesh.nodes.values() if any('/RUN15' in title for title in node.titles())]
    wait_until(running, 'the last step', BASE_SECONDS_MAX)
    fill(running()[0])
    run = finish(process)
    assert run.code == 0, run
    assert 'is no longer on any node and will be rebuilt' in run.all, run
    assert world.weft(ours, 'run', 'app', '--', 'cat', '/numbers').output.split() == [*map(str, range(12)), 'end']


def trial(names, fault, is_short):
    def test(world):
        example(world, names, **FAULTS[fault])
    return test if is_short else long(test)


for fault in FAULTS:
    globals()[f'test_three_nodes_of_which_{fault}'] = trial('abc', fault, fault in SHORT)
    globals()[f'test_five_nodes_of_which_{fault}'] = trial('abcde', fault, False)

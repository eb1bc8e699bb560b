"""`weft host cleanup`, and a node's own: what builds and images need stays, whatever else goes comes again."""
import glob, json, os, subprocess, time
from mesh_faults import small_disk
from mesh_world import SLOTS, Mesh
from services import wait_until
from support.store_index import shift_uses
from tiers import long, quick
from world import SHELL, busybox, finish, image, werf

STEPS = SHELL + 'RUN echo one > /one\nRUN echo two > /two\n'
HOURS = 3600
# A node looks at its store every minute.
CLEANING_SECONDS_MAX = 180
# Two of these fit into the smallest store that a node's config may ask for, and three do not.
HOLLOW_BYTES = 400 << 20


def project(world, dockerfile=STEPS):
    return world.project({'busybox': busybox(), 'Dockerfile': dockerfile, 'werf.yaml': werf(image('app'))})


def clean(world, *arguments):
    """What the cleaning says of itself."""
    run = subprocess.run(
        [world.program, 'host', 'cleanup', f'--backend-storage-path={world.store}', '--reserve=0B', '--json', *arguments],
        capture_output=True, text=True, env=world.environment(), timeout=60)
    assert run.returncode == 0, run
    return json.loads(run.stdout)


def age(store):
    """As if nobody had used anything for a day."""
    then = time.time() - 24 * HOURS
    shift_uses(store, -24 * HOURS)
    for kind in ('blobs/sha256', 'layers', 'partial', 'repos'):
        for folder, _, files in os.walk(os.path.join(store, kind)):
            for name in files if '/fs' not in folder else ():
                os.utime(os.path.join(folder, name), (then, then))


def layers(world):
    return {name for name in os.listdir(world.path('store/layers')) if len(name) == 64}


@quick
def test_images_stay_and_steps_of_older_ones_go(world):
    ours = project(world)
    world.build(ours)
    first = layers(world)
    ours.write({'Dockerfile': STEPS.replace('two', 'three')})
    ours.commit()
    world.build(ours)
    age(world.store)
    said = clean(world, '--budget=0B')
    assert said['shortfall'] > 0 and said['kept']['root'] > 0, said
    assert first <= layers(world), 'the older image is an image, too'
    assert 'three' in world.weft(ours, 'run', 'app', '--', 'cat', '/three').output
    assert 'layer' not in said['freed'], said
    age(world.store)
    everything = clean(world, '--budget=0B', '--images', '--dry-run')
    before = layers(world)
    assert everything['freed']['layer']['count'] == len(before), everything
    assert layers(world) == before
    clean(world, '--budget=0B', '--images')
    assert layers(world) == set()
    world.build(ours)
    assert 'three' in world.weft(ours, 'run', 'app', '--', 'cat', '/three').output


def test_what_a_running_build_needs_stays(world):
    ours = project(world, STEPS + 'RUN --mount=type=cache,target=/c touch /c/go /c/started; until [ -s /c/go ]; do sleep 0.1; done; '
                   'cat /one /two > /all\n')
    build = world.start(ours, 'build')
    started, = wait_until(lambda: glob.glob(world.path('store/caches/*/*/started')), 'the last step runs')
    age(world.store)
    said = clean(world, '--budget=0B', '--images', '--caches')
    os.truncate(os.path.dirname(started) + '/go', 1)
    assert said['kept'].get('pinned', 0) > 0, said
    run = finish(build)
    assert run.code == 0, run
    assert world.weft(ours, 'run', 'app', '--', 'cat', '/all').output.split() == ['one', 'two']


def test_a_folder_that_is_no_store_is_left_alone(world):
    os.makedirs(world.path('other'))
    run = subprocess.run(
        [world.program, 'host', 'cleanup', f'--backend-storage-path={world.path("other")}'], capture_output=True,
        text=True, env=world.environment())
    assert run.returncode == 1 and 'is not a weft store' in run.stderr, run
    assert os.listdir(world.path('other')) == []


def hollow(world, name, more=''):
    """An image for which a node makes a big layer that it alone needs: a file whose blocks are allocated and not written."""
    dockerfile = (SHELL.replace('FROM scratch', 'FROM scratch AS made') + f'RUN busybox fallocate -l {HOLLOW_BYTES} /big; echo {name} > /name\n'
                  + more + 'FROM scratch\nCOPY --from=made /name /name\n')
    return world.project({'busybox': busybox(), 'Dockerfile': dockerfile, 'werf.yaml': werf(image('app'))}, folder=name)


def big_layers(node):
    return set(glob.glob(f'{node.store}/layers/*/fs/big'))


@long
def test_a_node_without_room_does_not_wait_for_its_leases(world):
    """It would take no stage for two hours."""
    mesh = Mesh(world, 'a', start=False, capacity={'slots': SLOTS, 'memory': '1GiB', 'reserve': '30MiB'})
    small_disk(world, mesh['a'], 64)
    mesh.start()
    dockerfile = SHELL.replace('FROM scratch', 'FROM scratch AS made') + 'RUN head -c 36m /dev/zero > /big; touch /x\nFROM scratch\nCOPY --from=made /x /x\n'
    ours = world.project({'busybox': busybox(), 'Dockerfile': dockerfile, 'werf.yaml': werf(image('app'))})
    mesh.build(ours)
    assert 'stage built' in mesh['a'].log
    wait_until(lambda: not big_layers(mesh['a']) and not mesh.status()['a']['full'], 'room', CLEANING_SECONDS_MAX, pause=1)


@long
def test_a_node_keeps_its_store_within_its_size(world):
    """`capacity.disk`: a build needs more than is left of it, and goes on; what older ones left goes meanwhile."""
    mesh = Mesh(world, 'a', capacity={'slots': SLOTS, 'memory': '1GiB', 'reserve': '1MiB', 'disk': '1GiB'})
    node, flags = mesh['a'], mesh.flags(work={'here': 'never'})
    for name in ('one', 'two'):
        mesh.build(hollow(world, name), mesh=flags)
    older = big_layers(node)
    assert len(older) == 2, older
    waiting = ('RUN --mount=type=cache,target=/c touch /c/go /c/started; until [ -s /c/go ]; do sleep 0.2; done; '
               'echo $(stat -c %s /big) bytes are left\n')
    process = mesh.start_build(hollow(world, 'three', waiting), mesh=flags)
    started = f'{node.store}/caches/*/*/started'
    wait_until(lambda: glob.glob(started) or process.poll() is not None, 'the step that waits', 60)
    assert process.poll() is None, finish(process)
    own = big_layers(node) - older
    assert len(own) == 1, own
    wait_until(lambda: not older <= big_layers(node), 'an older layer goes', CLEANING_SECONDS_MAX, pause=0.5)
    assert own <= big_layers(node), 'the layer below a step that runs is gone'
    os.truncate(os.path.dirname(glob.glob(started)[0]) + '/go', 1)
    run = finish(process)
    assert run.code == 0 and f'{HOLLOW_BYTES} bytes are left' in run.all, run

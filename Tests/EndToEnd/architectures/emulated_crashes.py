"""A fatal signal of a step's first process ends the step under QEMU too."""
import struct

from images import entry
from mesh_world import Mesh
from support.multiarch import FOREIGN, base_image, need_own_tables, need_qemu, program
from support.rootless_user import become_user
from tiers import long
from traces import assert_clean
from world import image, need, werf

# Machine code that reads address 0.
CRASH = {'linux/amd64': bytes.fromhex('31c0 8b00'), 'linux/arm64': struct.pack('<2I', 0xd2800000, 0xf9400000)}
# clone(2) of a thread, which runs the code that follows, while the first thread loops.
IN_THREAD = {
    'linux/amd64': bytes.fromhex('bf000f0500 4889e6 b838000000 0f05 85c0 75fe'),
    'linux/arm64': struct.pack('<6I', 0xd281e000, 0xf2a000a0, 0x910003e1, 0xd2801b88, 0xd4000001, 0xb5000000)}
# Name: the text of a RUN, and its signal.
RUNS = {'exec': ('["/crash"]', 11), 'shell': ('exec /crash 2>/dev/null', 11), 'thread': ('["/thread"]', 11),
        'abort': ('kill -ABRT $$', 6)}


def check_crashes(world, runtime):
    need_qemu()
    need_own_tables()
    need('bash-static')
    world.variables['WEFT_OCI_RUNTIME'] = need(runtime)
    programs = [entry('crash', program(FOREIGN, CRASH[FOREIGN]), 0o755),
                entry('thread', program(FOREIGN, IN_THREAD[FOREIGN] + CRASH[FOREIGN]), 0o755)]
    base = base_image(FOREIGN, more_entries=programs).push(world.registry(), 'base', '1')
    runs = {**{name: text for name, (text, _) in RUNS.items()}, 'child': '/crash; sleep 1 & wait'}
    project = world.project({
        'werf.yaml': werf(*[image(name, name) for name in runs], f'image: stapel\nfrom: {base}\nshell: {{setup: [exec /crash]}}'),
        **{name: f'FROM {base}\nUSER app\nRUN {text}\n' for name, text in runs.items()}})
    flags = [f'--platform={FOREIGN}', '--backend-network=none']
    for name, (_, signal) in {**RUNS, 'stapel': ('', 11)}.items():
        world.fails(project, 'build', name, *flags, says=f'killed by signal {signal}', timeout=30)
    world.weft(project, 'build', 'child', *flags)
    run = world.run(project, 'run', 'child', *flags, '--', '/crash', timeout=30)
    assert run.code == 128 + 11, run
    assert_clean(world)


def test_a_crash_fails_the_step_with_crun(world):
    check_crashes(world, 'crun')


@long
def test_a_crash_fails_the_step_with_runc(world):
    check_crashes(world, 'runc')


def crashing_project(world):
    need_qemu()
    need_own_tables()
    return world.project({'werf.yaml': werf(image('app', platform=[FOREIGN])), 'crash': program(FOREIGN, CRASH[FOREIGN]),
                          'Dockerfile': 'FROM scratch\nCOPY --chmod=755 crash /\nUSER 5\nRUN --network=none ["/crash"]\n'})


@long
def test_a_crash_fails_a_rootless_step(world):
    project = crashing_project(world)
    become_user(world).own(project.folder)
    world.fails(project, 'build', says='killed by signal 11', timeout=30)


@long
def test_a_crash_fails_a_step_on_a_node(world):
    project, mesh = crashing_project(world), Mesh(world, 'a')
    world.fails(project, 'build', *mesh.flags(work={'here': 'never'}), says='killed by signal 11', timeout=30)

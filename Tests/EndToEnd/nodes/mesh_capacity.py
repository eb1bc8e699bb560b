"""Builds share the slots and the memory of nodes, and steps stay within the cgroup of their node or build."""
import os
import re
import shutil
import signal
import subprocess

from mesh_nodes import numbers
from mesh_world import Mesh
from run_limits import CGROUPS, cgroups_of
from services import wait_until
from support.blocked_steps import sleepers
from support.capacity_world import BLOCKED, OPEN, SECONDS_MAX, capacity, project, release_until_done, total, wait_blocked
from support.docker_world import NEVER
from support.virtual_machine import VirtualMachine
from tiers import long, slow
from world import Skipped, finish

KILLED = 'killed for the memory limit that stages share'


def holding(mebibytes, wait):
    """Exits with 0 also if `dd` is killed. /size tells."""
    return f'RUN dd if=/dev/zero bs={mebibytes}M count=1 | {{ dd bs=1 count=1; {wait}; cat; }} | wc -c > /size'


def start(mesh, ours, **config):
    return mesh.start_build(ours, mesh=mesh.flags(work=NEVER, **config))


@slow
def test_steps_that_fit_alone_all_finish(world):
    mesh = Mesh(world, 'a', capacity=capacity(2, '150MiB'), metrics=OPEN)
    step = holding(90, f'sleep {BLOCKED}; sleep 1')
    ours = project(world, 'app', step, 2)
    build = start(mesh, ours)
    wait_blocked(mesh, 2)
    assert KILLED in release_until_done(mesh, build).all
    for name in ('app-0', 'app-1'):
        assert world.weft(ours, 'run', name, '--', 'cat', '/size').output.split() == [str(90 << 20)]

    # The node has learned their peaks, also for a client that has not. With records, it would read them from the mesh.
    world.store = world.path('store-again')
    build = start(mesh, project(world, 'app', step, 2, salt='again'), record=False)
    wait_until(lambda: sleepers(mesh, BLOCKED) and total(mesh, 'waiting') == 1, 'a step that waits for memory', SECONDS_MAX)
    assert KILLED not in release_until_done(mesh, build).all


@long
def test_the_page_cache_is_no_need(world):
    if subprocess.check_output(['stat', '-fc', '%T', world.folder]).strip() == b'tmpfs':
        raise Skipped('files on a tmpfs are memory')
    mesh = Mesh(world, 'a', capacity=capacity(2, '300MiB'))
    step = f'RUN for i in $(seq 20); do dd if=/dev/zero bs=1M count=10 of=/f$i conv=fsync; done; sleep {BLOCKED}; sleep 1; rm /f*'
    release_until_done(mesh, start(mesh, project(world, 'app', step)))
    build = start(mesh, project(world, 'app', step, 2, salt='again'))
    wait_blocked(mesh, 2)
    release_until_done(mesh, build)


@slow
def test_a_step_too_large_for_its_node_fails_or_moves(world):
    mesh = Mesh(world, 'a', capacity=capacity(2, '100MiB'))
    hog = 'dd if=/dev/zero bs=150M count=1 of=/dev/null'
    world.fails(project(world, 'hog', f'RUN {hog}'), 'build', *mesh.flags(work=NEVER),
                says=['ran out of memory', '100.0 MiB', '`capacity.memory`'])

    step = f'RUN sleep {BLOCKED}; {hog}'
    build = start(mesh, project(world, 'app', step, 3))
    wait_blocked(mesh, 2)
    mesh.add('b', capacity=capacity(1)).start()
    wait_blocked(mesh, 3)
    assert 'ran out of memory on a: retrying on a larger node' in release_until_done(mesh, build).all


@slow
def test_a_small_build_keeps_its_slot_and_the_backlog_is_exported(world):
    mesh = Mesh(world, 'ab', capacity=capacity(2), metrics=OPEN)
    large = start(mesh, project(world, 'large', f'RUN sleep {BLOCKED}; true', 41))
    wait_blocked(mesh, 4)
    wait_until(lambda: total(mesh, 'backlog') == 37, 'the backlog of the large build', SECONDS_MAX)

    steps = ''.join(f'RUN sleep 0.2; echo {n} > /{n}\nCOPY werf.yaml /copy{n}\n' for n in range(6))
    small = mesh.start_build(project(world, 'small', steps), mesh=mesh.flags(work=NEVER), store=world.path('store-small'))
    released = set()
    def is_done():
        """Whenever the large build has all slots of a node where a step waits, ends one step there."""
        for node in mesh.nodes.values():
            blocked = [number for number in set(sleepers(mesh, BLOCKED)) - released
                       if re.search(rf'weft[./]{node.process.pid}-', str(cgroups_of(number)))]
            if len(blocked) == 2 and numbers(mesh, node.name)['weft_stages_waiting']:
                released.add(blocked[0])
                os.kill(blocked[0], signal.SIGKILL)
        return small.poll() is not None
    wait_until(is_done, 'the end of the small build', SECONDS_MAX)
    assert finish(small).code == 0
    # Once, unless the host stalls for longer than a slot is held. Without held slots it is once for nearly each of the 12 steps.
    assert 1 <= len(released) <= 4, f'the small build queued {len(released)} times'

    wait_blocked(mesh, 4)
    large.kill()
    finish(large)
    wait_until(lambda: total(mesh, 'backlog') == 0, 'no backlog of a dead client')


def test_a_node_stays_within_its_v1_cgroup(world):
    own = cgroups_of('self').get('memory')
    if own is None or not (CGROUPS / 'memory' / own).is_dir():
        raise Skipped('no cgroup v1 tree has the memory controller')
    group = CGROUPS / 'memory' / own / f'weft.test-{os.urandom(6).hex()}'
    mesh = Mesh(world, 'a', start=False, capacity={'reserve': '1MiB'})
    group.mkdir()
    (group / 'memory.limit_in_bytes').write_text(str(1000 << 20))
    inside = mesh.inside
    mesh.inside = lambda name: ['sh', '-c', f'echo 0 > {group}/cgroup.procs; exec "$@"', 'sh', *inside(name)]
    mesh['a'].start()
    mesh.inside = inside
    build = start(mesh, project(world, 'app', f'RUN sleep {BLOCKED}; true'))
    wait_blocked(mesh, 1)
    shared = (CGROUPS / 'memory' / cgroups_of(*sleepers(mesh, BLOCKED))['memory']).parent
    assert shared.parent == group, shared
    assert int((shared / 'memory.limit_in_bytes').read_text()) == 800 << 20

    # A process in another cgroup cleans up after it.
    mesh['a'].kill()
    build.kill()
    finish(build)
    wait_until(lambda: not any(path.read_text() for path in group.rglob('cgroup.procs')), 'no process is left', SECONDS_MAX)
    subprocess.run([world.program, 'node', '--config', world.path('mesh/a.yaml'), '--reap'], check=True, capture_output=True)
    group.rmdir()


@long
def test_debian_12s_kernel_keeps_steps_within_a_v2_cgroup(world):
    machine = VirtualMachine(world)
    shutil.copytree(project(world, 'app', f'RUN sleep {BLOCKED}; true').folder, machine.root + '/app')
    shutil.copytree(project(world, 'hog', holding(300, 'sleep 20'), 2).folder, machine.root + '/hog')
    run = machine.run(f'''
        cd /sys/fs/cgroup
        echo +memory +pids +cpu > cgroup.subtree_control
        for group in crun runc other.service weft-node.service; do mkdir $group; echo 625M > $group/memory.max; done
        within() {{ echo 0 > /sys/fs/cgroup/$1/cgroup.procs; shift; exec "$@" >&2; }}
        show_step() {{
            step=
            until [ "$step" ]; do kill -0 $!; sleep 1; step=$(ps -o pid,args | awk '$NF == {BLOCKED} {{print $1}}'); done
            cut -d/ -f2 /proc/$step/cgroup; kill -9 $step; wait $!
        }}
        cd /app
        for runtime in crun runc; do
            within $runtime env WEFT_OCI_RUNTIME=$runtime weft build --backend-storage-path=/$runtime & show_step
        done
        mkdir -p /run/systemd/system
        within other.service weft build --backend-storage-path=/other & show_step

        weft ca init --dir /ca --voters 0 --node a=127.0.0.1 --client me >&2
        echo 'capacity: {{slots: 2, reserve: 1MiB}}' >> /ca/nodes/a/node.yaml
        echo 'classes: [{{name: default, network: host}}]' >> /ca/nodes/a/node.yaml
        within weft-node.service weft node --config /ca/nodes/a/node.yaml & node=$!
        trap 'kill $node || true' EXIT
        export WEFT_MESH=/ca/clients/me/mesh.yaml
        until weft mesh members >&2; do kill -0 $node; sleep 1; done
        cat /sys/fs/cgroup/weft-node.service/weft.*/memory.max
        weft build --require-mesh >&2 & show_step
        cd /hog
        weft build --require-mesh >&2
        kill $node; wait $node
        find /sys/fs/cgroup -name 'weft.*'
    ''')
    assert run.code == 0 and run.output.split() == ['crun', 'runc', 'weft', str(500 << 20), 'weft-node.service'], run
    assert KILLED in run.errors and 'not enforced' not in run.errors, run

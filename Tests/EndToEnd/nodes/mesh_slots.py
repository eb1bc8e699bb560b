"""Many builds at once: queued steps move to idle slots, and the builds of a server share connections and steps."""
import json
import resource
import signal
import time
from pathlib import Path

from mesh_nodes import numbers
from mesh_world import Mesh
from services import wait_until
from support.buildx_mesh_world import on_nodes
from support.buildx_world import Buildx, served
from support.cache_mount_world import only
from support.capacity_world import OPEN, capacity, total
from support.docker_world import STAMP
from support.slot_jobs import (
    GATE,
    SECONDS_MAX,
    SHARED_GATE,
    assert_none_started_twice,
    blocked,
    finish_jobs,
    release,
    release_until_ended,
    start_job,
)
from tiers import slow
from world import SHELL, busybox

BLOCKED = f'ARG N\nRUN {GATE}; echo $N > /n\n'


def wait_blocked(world, count, gate=GATE):
    wait_until(lambda: len(blocked(world, gate)) == count, f'{count} blocked steps', SECONDS_MAX, pause=0.1)


def wait_total(mesh, metric, count):
    wait_until(lambda: total(mesh, metric) == count, f'weft_stages_{metric} is {count}', SECONDS_MAX, pause=0.1)


def start_bake(buildx, steps, count, *flags):
    """The client, and its directory. Each target has its own `ARG N`, and writes its /stamp to out/TARGET."""
    targets = {f't{n}': {'args': {'N': f'{n}-of-{count}'}, 'output': [f'out/t{n}']} for n in range(count)}
    directory = buildx.directory(f'{SHELL}{steps}FROM scratch\nCOPY --from=0 /stamp /\n', {
        'busybox': busybox(), 'docker-bake.json': json.dumps({'target': targets})})
    return buildx.start(directory, 'bake', *flags, *targets), directory


def finish_bake(world, bake, directory):
    """The stamps of its targets."""
    release_until_ended(world, bake.process)
    run = bake.finish()
    assert run.code == 0, run
    return [path.read_text() for path in Path(directory.folder).glob('out/*/stamp')]


@slow
def test_queued_chains_of_several_jobs_fill_all_slots(world):
    mesh, shared = Mesh(world, metrics=OPEN), f'RUN {SHARED_GATE}; touch /shared\n'
    only(mesh, 'a')
    jobs = [start_job(mesh, name, f'{shared}ARG N\nCOPY source /$N\n{BLOCKED}', count=2) for name in ('one', 'two')]
    wait_blocked(world, 1, SHARED_GATE)
    release(world, SHARED_GATE)
    wait_blocked(world, 2)
    secret = f'{shared}ARG N\nRUN --mount=type=secret,id=token {GATE}; grep -q hunter /run/secrets/token\n'
    jobs.append(start_job(mesh, 'secret', secret, '--loose-giterminism', count=2, secrets=[{'id': 'token', 'value': 'hunter22'}]))
    wait_total(mesh, 'waiting', 4)
    only(mesh, 'abc')
    wait_blocked(world, 6)
    finish_jobs(world, *jobs)
    assert_none_started_twice(mesh)


@slow
def test_a_shared_step_that_moves_runs_once(world):
    """A slot is freed by ending a step. Resuming a node would change the claim's home, which may then grant it to either job."""
    mesh = Mesh(world, 'ab', capacity=capacity(1), metrics=OPEN)
    mesh.wait_for_members({name: 'alive' for name in 'ab'})
    blockers = {}
    for name, gate in (('first', SHARED_GATE), ('second', 'sleep 3003')):
        job = start_job(mesh, name, f'RUN {gate}; true\n')
        wait_blocked(world, 1, gate)
        host, = (node for node in 'ab' if f'{name}-0/RUN3' in mesh[node].titles())
        blockers[host] = job, gate
    owner = start_job(mesh, 'app', BLOCKED)
    wait_total(mesh, 'waiting', 1)
    busy, other = 'ab' if numbers(mesh, 'a')['weft_stages_waiting'] else 'ba'
    before = {node: len(mesh[node].log) for node in 'ab'}
    follower = start_job(mesh, 'app', BLOCKED)
    wait_until(lambda: any(mesh[node].titles(before[node], that='waiting for another build') for node in 'ab'),
               'the second job waits', SECONDS_MAX)
    release(world, blockers[other][1])
    wait_blocked(world, 1)
    finish_jobs(world, owner, follower)
    assert mesh[busy].titles(before[busy], that='recalled') == ['app-0/RUN3'], mesh[busy].log
    assert mesh[other].titles(before[other]) == ['app-0/RUN3'], mesh[other].log
    release(world, blockers[busy][1])
    finish_jobs(world, *(job for job, _ in blockers.values()))
    assert_none_started_twice(mesh)


@slow
def test_a_build_fills_a_large_node_unless_it_sets_a_limit(world):
    mesh = Mesh(world, 'a', capacity=capacity(12), metrics=OPEN)
    job = start_job(mesh, 'limited', BLOCKED, '--parallel-tasks-limit=5', count=7)
    wait_blocked(world, 5)
    wait_total(mesh, 'backlog', 2)
    assert total(mesh, 'running') == 5
    finish_jobs(world, job)
    job = start_job(mesh, 'all', BLOCKED, count=12)
    wait_blocked(world, 12)
    finish_jobs(world, job)


def test_a_node_raises_its_limit_of_open_files(world):
    mesh = Mesh(world, 'a', start=False)
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (512, hard))
    mesh.start()
    raised = min(hard, 65_536)
    assert resource.prlimit(mesh['a'].process.pid, resource.RLIMIT_NOFILE) == (raised, hard)
    finish_jobs(world, start_job(mesh, 'app', f'RUN ulimit -n; [ $(ulimit -n) = {raised} ]\n'))


@slow
def test_a_second_empty_client_starts_the_longest_step_first(world):
    mesh, commands = Mesh(world, 'a', capacity=capacity(3)), ['true', GATE, 'true']
    steps = ''.join(f'FROM shell AS s{n}\nARG N\nRUN {command}; echo $N > /{n}\n' for n, command in enumerate(commands))
    steps += 'FROM shell\nRUN ' + ''.join(f'--mount=from=s{n},target=/s{n} ' for n in range(3)) + 'true\n'
    began = time.monotonic()
    job = start_job(mesh, 'app', steps)
    wait_blocked(world, 1)
    wait_until(lambda: len(mesh['a'].titles(that='built')) == 4, 'the shell and the short steps are built', SECONDS_MAX)
    # However slow the host is, the blocked step now takes longer than the others did.
    time.sleep(time.monotonic() - began)
    finish_jobs(world, job)

    before = len(mesh['a'].log)
    job = start_job(mesh, 'app', steps, '--parallel-tasks-limit=1', salt='again')
    wait_blocked(world, 1)
    assert len(mesh['a'].titles(before)) == 1, mesh['a'].titles(before)
    finish_jobs(world, job)


@slow
def test_the_builds_of_a_server_share_connections_and_stop_separately(world):
    mesh = Mesh(world, 'a', metrics=OPEN)
    buildx = Buildx(world, on_nodes(world, mesh).create)
    first = start_bake(buildx, STAMP + BLOCKED, 1)
    wait_blocked(world, 1)
    step = blocked(world)
    bake, _ = start_bake(buildx, STAMP + BLOCKED, 12)
    wait_blocked(world, 2)
    wait_total(mesh, 'waiting', 11)
    assert (connections := numbers(mesh, 'a')['weft_connections{listener="peers"}']) <= 2, connections

    bake.signal(signal.SIGINT)
    assert bake.finish().code != 0
    wait_total(mesh, 'waiting', 0)
    wait_total(mesh, 'running', 1)
    wait_until(lambda: blocked(world) == step, 'only the step of the first build runs', SECONDS_MAX)
    assert len(finish_bake(world, *first)) == 1


def assert_each_bake_runs_a_shared_step_once(world, buildx):
    """The gate keeps all targets running until each has the shared step."""
    stamps = []
    for _ in range(2):
        bake = start_bake(buildx, STAMP + BLOCKED, 3, '--no-cache')
        wait_blocked(world, 3)
        stamps += finish_bake(world, *bake)
    assert stamps == [stamps[0]] * 3 + [stamps[3]] * 3 and stamps[0] != stamps[3], stamps


def test_bake_without_the_cache_shares_steps_on_one_host(world):
    assert_each_bake_runs_a_shared_step_once(world, served(world)[1])


@slow
def test_bake_without_the_cache_shares_steps_on_nodes(world):
    mesh = Mesh(world, capacity=capacity(1))
    assert_each_bake_runs_a_shared_step_once(world, Buildx(world, on_nodes(world, mesh).create))

"""Stopping, killing and upgrading nodes while builds run loses nothing."""
import copy
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

from images import files, sha256
from mesh_ledger import VOTES_SECONDS, with_ledger
from mesh_nodes import METRICS, numbers
from mesh_world import Mesh, built_by
from services import wait_until
from support.blocked_steps import node_of, release, sleepers
from support.docker_world import NEVER
from support.released_world import answer, older_binary
from support.upgrade_world import Upgrade
from tiers import long, slow
from world import SHELL, busybox, finish, image, werf

# Seconds of a `sleep` that blocks a step until the test ends it.
SHORT, LONG = 1001, 1002
TWO_BRANCHES = SHELL.replace('FROM scratch', 'FROM scratch AS shell') + f'''FROM shell AS short
RUN sleep {SHORT}; echo short > /short
FROM shell AS long
RUN sleep {LONG}; echo long > /long
FROM long
COPY --from=short /short /short
'''


class BlockedBuild:
    """Two branches that block on two nodes; the last step needs both."""

    def __init__(self, world, names):
        self.world = world
        self.mesh = Mesh(world, names, capacity={'slots': 1, 'memory': '1GiB', 'reserve': '1MiB'}, drainTimeout='120s')
        self.project = world.project({'busybox': busybox(), 'Dockerfile': TWO_BRANCHES, 'werf.yaml': werf(image('app'))})
        self.process = self.mesh.start_build(self.project, '--log-verbose', mesh=self.mesh.flags(work=NEVER))
        self.short, self.long = node_of(self.mesh, SHORT), node_of(self.mesh, LONG)

    def stop_during_short_step(self):
        self.short.signal(signal.SIGTERM)
        wait_until(lambda: 'drains' in self.short.log, 'a node that drains')
        release(self.mesh, SHORT)
        assert self.short.process.wait(60) == 0, self.short.log[-2000:]

    def finish(self):
        """A step that ran again would block."""
        release(self.mesh, LONG)
        run = finish(self.process)
        assert run.code == 0 and 'only on node' not in run.all, run
        assert self.world.weft(self.project, 'run', 'app', '--', 'cat', '/short', '/long').output.split() == ['short', 'long']
        # The successor has the step in its cache, too.
        again = self.mesh.build(self.project, mesh=self.mesh.flags(work=NEVER), store=self.world.path('store-again'))
        assert not any(built_by(again).values()), again
        return run


@slow
def test_a_stopped_node_hands_over_the_step_that_it_finished(world):
    build = BlockedBuild(world, 'ab')
    build.stop_during_short_step()
    assert f'node {build.short.name} handed its results over to {build.long.name}' in build.finish().all


@long
def test_results_follow_a_rolling_restart(world):
    build = BlockedBuild(world, 'abc')
    (spare,) = set(build.mesh.nodes.values()) - {build.short, build.long}
    # A draining node takes nothing over.
    assert build.mesh.weft('mesh', 'drain', build.long.name).code == 0
    build.stop_during_short_step()
    assert build.mesh.weft('mesh', 'drain', build.long.name, '--undo').code == 0
    assert spare.stop(60) == 0, spare.log[-2000:]
    run = build.finish()
    for giver, taker in (build.short, spare), (spare, build.long):
        assert f'node {giver.name} handed its results over to {taker.name}' in run.all, run


@slow
def test_steps_die_with_a_killed_node(world):
    mesh = Mesh(world, 'a')
    node = mesh['a']
    project = world.project(
        {'busybox': busybox(), 'Dockerfile': f'{SHELL}RUN sleep {LONG}; true\n', 'werf.yaml': werf(image('app'))})

    def kill_during_step(before):
        process = mesh.start_build(project, mesh=mesh.flags(work=NEVER))
        node_of(mesh, LONG)
        before()
        node.kill()
        process.kill()
        process.communicate()

    kill_during_step(lambda: None)
    wait_until(lambda: not mesh.leftovers(), 'no process of the node is left')

    # As under systemd, which kills the watchdog with the node and then runs ExecStopPost.
    def reap():
        answer(world, 'node', f'--config={world.path("mesh/a.yaml")}', '--reap')

    def kill_watchdog():
        reap()
        assert sleepers(mesh, LONG), '--reap ended the step of a running node'
        (watchdog,) = [number for number, words in mesh.leftovers() if '--step-watchdog' in words]
        os.kill(watchdog, signal.SIGKILL)

    node.start()
    kill_during_step(kill_watchdog)
    assert sleepers(mesh, LONG)
    reap()
    wait_until(lambda: not mesh.leftovers(), 'no process of the node is left')


@long
def test_the_ledger_is_open_only_with_a_quorum(world):
    mesh = with_ledger(world, metrics={'listen': f'0.0.0.0:{METRICS}'})

    def wait_for(value):
        wait_until(lambda: numbers(mesh, 'a')['weft_ledger_open'] == value, f'weft_ledger_open {value}', VOTES_SECONDS)

    wait_for(1)
    for name in 'bc':
        mesh[name].kill()
    wait_for(0)
    mesh['b'].start()
    wait_for(1)


class Load:
    """A client that builds and publishes one commit after the other, each with steps that no cache has."""

    def __init__(self, upgrade, program, name, is_staged):
        self.upgrade, self.program, self.name, self.count = upgrade, program, name, 0
        steps = 'COPY word /word\nRUN sleep 1; cat word > one\nRUN sleep 1; cat one one > two\n'
        dockerfile = (f'FROM {upgrade.base} AS left\n{steps}FROM {upgrade.base}\nCOPY word /own\nRUN sleep 2; cat own > right\n'
                      'COPY --from=left /two /two\nRUN cat two right > all\n')
        self.project = upgrade.world.project(
            {'Dockerfile': dockerfile, 'word': '', 'werf.yaml': werf(image('app', staged=is_staged))}, folder=name)
        self.flags = [*upgrade.mesh.flags(work=NEVER), f'--repo={upgrade.repo}', '--insecure-registry']

    def run(self, is_over):
        world = copy.copy(self.upgrade.world)
        world.program = self.program
        while not is_over.is_set():
            word = f'{self.name} {self.count}\n'
            self.project.write({'word': word})
            self.project.commit()
            run = world.build(self.project, *self.flags, store=world.path(f'store-{self.name}'), timeout=300)
            found = files(self.upgrade.registry, 'shop', run.report['Images']['app']['DockerTag'])
            assert found['all'][-1] == sha256(3 * word.encode())[7:], run
            self.count += 1


@long
def test_a_rolling_upgrade_under_load_fails_no_build(world):
    older, present = older_binary(), world.program
    upgrade = Upgrade(world, older, present)
    loads = [Load(upgrade, program, f'{age}-{kind}', kind == 'staged')
             for age, program in (('older', older), ('present', present)) for kind in ('staged', 'plain')]
    is_over = threading.Event()
    with ThreadPoolExecutor(len(loads)) as pool:
        runs = [pool.submit(load.run, is_over) for load in loads]

        def wait_for_builds():
            before = {load: load.count for load in loads}
            wait_until(lambda: any(run.done() for run in runs) or all(load.count > before[load] for load in loads),
                       'one more build of each client', 300)
            for run in filter(lambda run: run.done(), runs):
                run.result()

        try:
            # The second stop of a finds only older peers, which refuse its results; the last stop finds present ones.
            for name in 'aabcb':
                wait_for_builds()
                wait_until(lambda name=name: upgrade.mesh.status()[name]['running'], f'a step on {name}', 120)
                upgrade.change(name)
            wait_for_builds()
        finally:
            is_over.set()
        for run in runs:
            run.result()
    assert {os.readlink(f'/proc/{node.process.pid}/exe') for node in upgrade.mesh.nodes.values()} == {os.path.realpath(present)}

"""Stopping and killing nodes while builds run loses nothing."""
import os
import signal

from mesh_ledger import VOTES_SECONDS, with_ledger
from mesh_nodes import METRICS, numbers
from mesh_world import Mesh, built_by
from services import wait_until
from support.blocked_steps import node_of, release, sleepers
from support.docker_world import NEVER
from support.released_world import answer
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

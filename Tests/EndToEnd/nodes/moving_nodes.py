"""A node that joined with a `node` token follows its host's IP address."""
import json
import os
import shutil
import signal
from pathlib import Path

from mesh_world import NET, built_by
from services import wait_until
from support.rootless_user import ID
from support.slot_jobs import GATE, SECONDS_MAX, blocked, finish_jobs
from support.workstations import Workstations
from tiers import long, slow

STEP = 'RUN cat /proc/sys/kernel/random/uuid > /id\n'


def certificate(hosts, host):
    return json.loads(hosts.ok(host, 'ca', 'show', hosts.directory(host) / f'{host}.pem', '--json').output)


def builds(hosts, host):
    return hosts.log(host).count('stage built')


def test_a_node_moves_while_it_runs_and_while_it_is_off_and_keeps_its_cache(world):
    hosts = Workstations(world, "classes: [{name: default, publish: ['**']}, {name: trial}]\n")
    hosts.join('b', hosts.token('node', '--class=default', '--class=trial'))
    hosts.build(STEP)
    built, process = builds(hosts, 'b'), hosts.pid('b')
    hosts.plug('b', f'{NET}.101')
    hosts.wait_alive('b')
    hosts.build(STEP)
    assert builds(hosts, 'b') == built and hosts.pid('b') == process
    hosts.end('b')
    hosts.plug('b', f'{NET}.10')
    hosts.restart('b')
    hosts.wait_alive('b')
    assert built_by(hosts.build(STEP + 'RUN true\n')).keys() == {'b'} and builds(hosts, 'b') == built + 1
    shown = certificate(hosts, 'b')
    assert shown['classes'] == ['default', 'trial'] and sorted(shown['addresses']) == [f'{NET}.10', 'b'], shown
    assert f'{NET}.10:5090' in (hosts.directory('b') / 'mesh.yaml').read_text()
    hosts.ok('b', 'node', '--config', hosts.directory('b') / 'node.yaml', '--check')


@slow
def test_sleep_and_wake_fail_no_build(world):
    """The only node with slots sleeps in the middle of a step, and wakes with its address or with another."""
    hosts = Workstations(world)
    hosts.join_rootless('b')
    for number, address in enumerate([hosts.addresses['b'], f'{NET}.101']):
        jobs = [hosts.start_build(f'RUN {GATE}; echo {number} {job}\n') for job in range(2)]
        wait_until(lambda: len(blocked(world)) == 2, 'both steps run', SECONDS_MAX)
        hosts.sleep('b')
        wait_until(lambda: hosts.status()['b']['state'] == 'dead', 'b is dead', SECONDS_MAX, pause=0.5)
        hosts.wake('b', address)
        hosts.wait_alive('b')
        finish_jobs(world, *jobs)
    assert hosts.log('b').count('is up') == 2
    assert {path.stat().st_uid for path in hosts.directory('b').iterdir()} == {ID}


@slow
def test_two_nodes_swap_their_addresses(world):
    hosts = Workstations(world)
    for host in 'bc':
        hosts.join(host, hosts.command)
    old = dict(hosts.addresses)
    hosts.unplug('b')
    hosts.plug('c', old['b'])
    hosts.plug('b', old['c'])
    for host in 'bc':
        hosts.wait_alive(host)
        assert certificate(hosts, host)['name'] == host
    jobs = [hosts.start_build(f'RUN {GATE}; echo {job}\n') for job in range(4)]
    wait_until(lambda: len(blocked(world)) == 4, 'both nodes are full', SECONDS_MAX)
    finish_jobs(world, *jobs)


@slow
def test_a_copy_of_a_running_node_and_a_revoked_node_stay_out(world):
    hosts = Workstations(world)
    hosts.join('b', hosts.command)
    hosts.ok('c', '--version')
    shutil.copytree(hosts.directory('b'), hosts.directory('c'), ignore=shutil.ignore_patterns('node.log', 'node.pid'))
    copy = hosts.restart('c')
    wait_until(lambda: '`b` still runs at another address' in hosts.log('c'), 'the copy is refused')
    copy.terminate()
    assert copy.wait(SECONDS_MAX) == 0
    hosts.wait_alive('b')
    hosts.end('b')
    hosts.ok('a', 'ca', 'deny', 'b', '--dir', hosts.directory('a') / 'ca')
    hosts.plug('b', f'{NET}.101')
    assert hosts.restart('b').wait(SECONDS_MAX) == 1 and '`b` is revoked' in hosts.log('b'), hosts.log('b')


@slow
def test_a_node_that_may_not_move_works_again_when_its_address_is_back(world):
    """b has a chosen address. c is unknown to the CA's directory, as after a restore, so its move is refused."""
    hosts = Workstations(world)
    hosts.ok('b', '--version')
    hosts.join('b', [*hosts.command, '--address', hosts.addresses['b']])
    hosts.join('c', hosts.command)
    shutil.rmtree(hosts.directory('a') / 'ca/nodes/c')
    old = dict(hosts.addresses)
    for number, host in enumerate('bc'):
        hosts.plug(host, f'{NET}.{101 + number}')
    wait_until(lambda: 'did not join with a token' in hosts.log('c'), 'c is refused', SECONDS_MAX)
    os.kill(hosts.pid('c'), signal.SIGHUP)
    for host in 'bc':
        hosts.plug(host, old[host])
        hosts.wait_alive(host)
    assert hosts.log('b').count('is up') == 1


@long
def test_a_node_waits_for_a_network_and_for_the_first_node(world):
    hosts = Workstations(world)
    hosts.join('b', hosts.command)
    for host in 'ba':
        hosts.end(host)
    hosts.unplug('b')
    hosts.restart('b')
    wait_until(lambda: 'waiting for a new one' in hosts.log('b'), 'b waits')
    os.kill(hosts.pid('b'), signal.SIGHUP)
    hosts.plug('b', f'{NET}.101')
    hosts.restart('a')
    hosts.wait_alive('b')


@long
def test_restarts_leave_no_threads_descriptors_or_mounts(world):
    hosts = Workstations(world)
    hosts.join('b', hosts.command)
    process = Path(f'/proc/{hosts.pid("b")}')

    def move(number):
        hosts.plug('b', f'{NET}.{100 + number}')
        hosts.wait_alive('b')
        hosts.build(f'RUN echo {number}\n')
        return [len(list((process / name).iterdir())) for name in ('task', 'fd')] + [
            (process / 'mountinfo').read_text().count('/run/weft/store ')]

    counts = [move(number) for number in range(8)]
    assert counts[-1][2] == 1 and all(last < first + 8 for first, last in zip(counts[0], counts[-1], strict=True)), counts

"""Nodes whose host is broken or in maintenance: they say so, and no build fails."""
import contextlib
import os
import signal
import subprocess

from images import files
from mesh_nodes import translators
from mesh_world import Mesh, built_by
from services import wait_until
from support.stapel_world import TEMPORARY, served, sha, stapel, tag
from tiers import long, slow
from world import SHELL, busybox, finish, image, need, werf

SECONDS_MAX = 60


def page(node, path):
    words = [*node.mesh.inside(node.name), need('curl'), '-sS', '-w', '%{http_code}', f'http://127.0.0.1:5070/{path}']
    text = subprocess.run(words, capture_output=True, text=True, check=True, timeout=SECONDS_MAX).stdout
    return int(text[-3:]), text[:-3]


def wait_for_health(node, status):
    wait_until(lambda: page(node, 'health')[0] == status, f'/health of {node.name} is {status}', SECONDS_MAX, pause=0.2)


def drain(mesh, *words):
    run = mesh.weft('mesh', 'drain', *words)
    assert run.code == 0, run


def project(world, *commands):
    images = [image(f'i{number}', dockerfile=f'{number}.Dockerfile') for number in range(len(commands))]
    texts = {f'{number}.Dockerfile': f'{SHELL}RUN {command}\n' for number, command in enumerate(commands)}
    return world.project({'werf.yaml': werf(*images), 'busybox': busybox(), **texts}, folder=f'{world.random.random()}')


def on_host(node, *words):
    """Runs a command in the node's mount namespace."""
    subprocess.run(['nsenter', f'--mount=/proc/{node.process.pid}/ns/mnt', *words], check=True)


def assert_unhealthy(node, component):
    status, text = page(node, 'health')
    assert status == 503 and text.startswith(f'unhealthy: {component}: '), text
    metrics = page(node, 'metrics')[1]
    assert '\nweft_node_healthy 0\n' in metrics and f'\nweft_node_fault{{component="{component}"}} 1\n' in metrics, metrics
    assert node.mesh.status()[node.name]['fault'].startswith(component)
    run = node.mesh.weft('mesh', 'status')
    assert [node.name, 'unhealthy'] in [line.split()[:2] for line in run.output.splitlines()], run
    assert f'{node.name} is unhealthy: {component}: ' in run.errors, run


@slow
def test_a_runtime_that_breaks_costs_no_build(world):
    mesh, runtime = Mesh(world, 'ab', start=False), need('crun')
    mesh['b'].start(WEFT_OCI_RUNTIME=runtime)
    mesh.start()
    on_host(mesh['b'], 'mount', '--bind', need('false'), runtime)
    drain(mesh, 'a')
    process = mesh.start_build(project(world, 'echo one > /file'), '--require-mesh')
    wait_for_health(mesh['b'], 503)
    assert_unhealthy(mesh['b'], 'runtime')
    drain(mesh, 'a', '--undo')
    run = finish(process)
    assert run.code == 0 and 'b is unhealthy: runtime: ' in run.all, run
    assert 'i0/RUN3' in mesh['a'].titles(that='built'), mesh['a'].log

    on_host(mesh['b'], 'umount', '-l', runtime)
    wait_for_health(mesh['b'], 200)
    drain(mesh, 'a')
    assert set(built_by(mesh.build(project(world, 'echo two > /file'), '--require-mesh'))) - {''} == {'b'}


def test_a_node_without_step_networks_is_unhealthy_from_its_start(world):
    mesh, nat = Mesh(world, 'a', start=False), need('slirp4netns')
    subprocess.run(['mount', '--bind', need('false'), nat], check=True)
    mesh['a'].start()
    assert_unhealthy(mesh['a'], 'network')
    check = subprocess.run(
        [*mesh.inside('a'), world.program, 'node', '--config', world.path('mesh/a.yaml'), '--check'],
        env=mesh.environment(), capture_output=True, text=True, timeout=SECONDS_MAX)
    assert check.returncode != 0 and 'steps get no private network' in check.stderr, check
    ours = project(world, 'true')
    world.fails(ours, 'build', *mesh.flags(), '--require-mesh', says=['a: it is unhealthy: network: '])
    on_host(mesh['a'], 'umount', '-l', nat)
    wait_for_health(mesh['a'], 200)
    mesh.build(ours, '--require-mesh')


def test_a_failure_of_the_step_is_not_retried_and_takes_no_node_out(world):
    mesh = Mesh(world, 'ab')
    commands = ['exit 1', 'exit 127', '["/missing"]', 'sh -c "kill -9 \\$\\$"; exit $?']
    world.fails(project(world, *commands), 'build', *mesh.flags(), '--require-mesh', '--keep-going', says=['of 4 failed'])
    failed = [title for node in mesh.nodes.values() for title in node.titles(that='(?:failed|could not run)')]
    assert sorted(failed) == [f'i{number}/RUN3' for number in range(len(commands))], failed
    for node in mesh.nodes.values():
        assert page(node, 'health') == (200, 'ok\n') and 'unhealthy' not in node.log, node.log


@long
def test_a_step_whose_network_goes_down_is_retried(world):
    mesh = Mesh(world, 'a')
    # Without its NAT process the interface has no carrier.
    command = 'sleep 1000; grep -q 1 /sys/class/net/eth0/carrier'
    process = mesh.start_build(project(world, command), '--require-mesh')
    first = wait_for_sleep(mesh)
    for number in translators(mesh['a']):
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(number), signal.SIGKILL)
    wait_until(lambda: "running step's network exited" in mesh['a'].log, 'the NAT process is gone', SECONDS_MAX)
    os.kill(first, signal.SIGKILL)
    os.kill(wait_for_sleep(mesh, but=first), signal.SIGKILL)
    run = finish(process)
    assert run.code == 0 and "the step's network went down" in run.all, run


def wait_for_sleep(mesh, but=None):
    """The process of a step's `sleep 1000`; the step goes on when it is killed."""
    def found():
        return [number for number, words in mesh.leftovers() if words.split() == ['sleep', '1000'] and number != but]
    wait_until(found, 'a step sleeps', SECONDS_MAX)
    return found()[0]


@long
def test_a_failed_disk_costs_no_build(world):
    mesh = Mesh(world, 'ab')
    node = mesh['b']
    # File systems turn read-only after an error of their device.
    on_host(node, 'mount', '--bind', '-o', 'ro', node.store, node.store)
    run = mesh.build(project(world, *[f'echo {number} > /file' for number in range(6)]), '--require-mesh')
    assert set(built_by(run)) - {''} == {'a'}, run
    wait_for_health(node, 503)
    assert_unhealthy(node, 'disk')
    drain(mesh, 'b')
    drain(mesh, 'b', '--undo')
    on_host(node, 'umount', '-l', node.store)
    wait_for_health(node, 200)


def test_a_drain_lasts_over_a_restart(world):
    mesh = Mesh(world, 'a')
    for words, health in ([], (503, 'draining\n')), (['--undo'], (200, 'ok\n')):
        drain(mesh, 'a', *words)
        assert mesh['a'].stop() == 0
        mesh['a'].start()
        assert page(mesh['a'], 'health') == health
        assert mesh.status()['a']['draining'] == (not words)


def test_a_voter_without_slots_needs_no_runtime(world):
    mesh = Mesh(world, 'ab', start=False, voters='a')
    mesh['a'].settings = {'capacity': {'slots': 0, 'reserve': '1MiB'}}
    mesh['a'].start(WEFT_OCI_RUNTIME='/missing')
    mesh.start()
    wait_until(lambda: mesh.weft('mesh', 'ledger', 'init').code == 0, 'the ledger is open', SECONDS_MAX)
    repo = ['--insecure-registry', f'--repo={mesh.registry().host}/shop']
    ours = project(world, *[f'echo {number} > /file' for number in range(4)])
    run = mesh.build(ours, '--require-mesh', *repo, mesh=mesh.flags(via='a'))
    assert set(built_by(run)) - {''} == {'b'} and not mesh['a'].titles(), run
    assert page(mesh['a'], 'health') == (200, 'ok\n')
    assert 'weft_ledger_proposals_total{end="won"} 4' in page(mesh['a'], 'metrics')[1]


def build_with_tmp_dir(world, names, disturb, is_interrupted=True):
    """`disturb` gets the node during the second of three stages. All three must come from one run."""
    mesh = Mesh(world, names)
    registry, base, repo = served(mesh)
    ours = world.project({'werf.yaml': werf(stapel('app', base, mount=[TEMPORARY], shell={
        'install': 'cat /proc/sys/kernel/random/uuid > /first; cat /first >> /scratch/first',
        'beforeSetup': ['echo second >> /scratch/log', 'sleep 1000 || true'], 'setup': 'cp -r /scratch /copy'}))})
    process = mesh.start_build(ours, *repo, '--require-mesh')
    first = wait_for_sleep(mesh)
    [node] = [node for node in mesh.nodes.values() if 'app/beforeSetup' in node.titles()]
    disturb(node, first)
    if is_interrupted:
        os.kill(wait_for_sleep(mesh, but=first), signal.SIGKILL)
    run = finish(process)
    assert run.code == 0, run
    again = mesh.build(ours, *repo, '--require-built-images')
    found = files(registry, 'shop', tag(again))
    assert (found['copy/first'][-1], found['copy/log'][-1]) == (found['first'][-1], sha('second\n'))
    return node


@slow
def test_an_image_with_a_tmp_dir_leaves_a_drained_node(world):
    def disturb(node, sleep):
        drain(node.mesh, node.name)
        os.kill(sleep, signal.SIGKILL)
    assert 'app/setup' not in build_with_tmp_dir(world, 'ab', disturb, is_interrupted=False).titles()


@long
def test_an_image_with_a_tmp_dir_survives_a_lost_node(world):
    build_with_tmp_dir(world, 'ab', lambda node, _: node.kill())


@long
def test_an_image_with_a_tmp_dir_survives_a_restart_of_the_only_node(world):
    def disturb(node, _):
        node.kill()
        node.start()
    build_with_tmp_dir(world, 'a', disturb)

"""A client that reaches the mesh only at a load balancer, and one that finds no worker."""
import re

from images import HandMade, entry, files, push_shell, sha256, tar
from mesh_nodes import numbers
from mesh_world import CLIENT, built_by
from services import wait_until
from support.capacity_world import BLOCKED, SECONDS_MAX, project, release_until_done, wait_blocked
from support.load_balancer import BALANCER, balance, fronted
from support.multiarch import FOREIGN
from support.platform_projects import shop, started
from support.stapel_world import stapel
from support.thin_world import ThinClient
from tiers import long, slow
from world import busybox, finish, werf


def test_a_build_uses_all_nodes_publishes_and_survives_its_relay(world):
    mesh = fronted(world, 'ab', 'cd', voters='c')
    mesh.start()
    wait_until(lambda: mesh.weft('mesh', 'ledger', 'init').code == 0, 'the ledger is open', SECONDS_MAX)
    registry = mesh.registry()
    balance(mesh, 'a')
    ours = project(world, 'app', f'RUN sleep {BLOCKED}; echo $N > /n; head -c 6000000 /dev/urandom > /big', 2)
    build = mesh.start_build(
        ours, '--require-mesh', '--insecure-registry', f'--repo={registry.host}/shop', mesh=mesh.flags(join=[BALANCER]))
    wait_blocked(mesh, 2)
    assert numbers(mesh, 'a')['weft_relay_connections'] >= 2
    balance(mesh, 'ab')
    mesh['a'].kill()
    run = release_until_done(mesh, build)

    steps = [[title for title in mesh[name].titles(that='built') if title.endswith('RUN3')] for name in 'cd']
    assert sorted(steps) == [['app-0/RUN3'], ['app-1/RUN3']], (steps, run)
    assert 'STOPPED' not in run.all and not re.search('node [bcd] was lost', run.errors), run
    tags = [tag for tag in registry.tags('shop') if tag.rpartition('-')[2].isdigit() and len(tag.partition('-')[0]) == 56]
    assert {'sha256:' + files(registry, 'shop', tag)['n'][-1] for tag in tags} == {sha256(b'0\n'), sha256(b'1\n')}
    assert numbers(mesh, 'b')['weft_relay_bytes_total'] > 12_000_000
    wait_until(lambda: numbers(mesh, 'b')['weft_relay_connections'] == 0, 'the tunnels are closed')

    balance(mesh, 'b', others='accept')
    before = numbers(mesh, 'b')['weft_relay_bytes_total']
    direct = mesh.build(project(world, 'direct', 'RUN true', 2), '--require-mesh', mesh=mesh.flags(join=[BALANCER]))
    assert built_by(direct) and numbers(mesh, 'b')['weft_relay_bytes_total'] - before < 100_000, direct
    for target in (registry.host, f'{mesh["c"].address}:5095', '127.0.0.1:5080'):
        answer = mesh.curl('-d', '', '-H', f'weft-relay-target: {target}', mesh.url('b', '/weft/relay'))
        assert answer == (404, 'no running member has that address\n'), target


@long
def test_a_worker_that_dies_behind_a_relay_is_replaced(world):
    mesh = fronted(world, 'ab', 'cd')
    mesh.start()
    balance(mesh, 'abc', others='reject with tcp reset')
    ours = project(world, 'app', f'RUN sleep {BLOCKED}; true', 2)
    build = mesh.start_build(ours, '--require-mesh', mesh=mesh.flags(join=[BALANCER]))
    wait_blocked(mesh, 2)
    mesh['d'].kill()
    run = release_until_done(mesh, build)
    assert {'app-0/RUN3', 'app-1/RUN3'} <= set(mesh['c'].titles(that='built')), run

    balance(mesh, 'ab', others='accept')
    mesh.ca('deny', CLIENT, space=CLIENT)
    wait_until(lambda: 'rejects' in mesh.weft('mesh', 'members', mesh=mesh.config(join=[BALANCER])).errors, 'the revocation')


def waiting_client(world):
    mesh = fronted(world, 'a', 'b')
    mesh['a'].start()
    user = ThinClient(world, mesh).configure(mesh)
    user.variables['WEFT_MESH_JOIN'] = BALANCER
    balance(mesh, 'a')
    return mesh, user


def scale_up(mesh, build, backlog):
    def is_reported():
        assert build.poll() is None, finish(build)
        return numbers(mesh, 'a')['weft_stages_backlog'] == backlog
    wait_until(is_reported, f'a backlog of {backlog}')
    mesh['b'].start()
    run = finish(build)
    assert run.code == 0 and 'waiting up to 5m for a node' in run.errors and set(built_by(run)) == {'b'}, run


@slow
def test_a_client_without_workers_waits_and_counts_in_the_backlog(world):
    mesh, user = waiting_client(world)
    ours = user.checkout(project(world, 'app', 'RUN true'))
    for wait, says in (('0s', 'no mesh node accepts work, and'), ('1s', 'timed out after waiting 1s'), ('5', 'as in 5m')):
        user.variables['WEFT_MESH_WAIT'] = wait
        user.fails(ours, 'build', says=says)
    del user.variables['WEFT_MESH_WAIT']
    scale_up(mesh, user.start(ours, 'build'), 1)
    mesh['b'].kill()
    assert not built_by(user.build(ours)), 'cache hits need no worker'


@long
def test_the_checksum_of_an_import_waits_for_a_worker(world):
    mesh, user = waiting_client(world)
    registry = mesh.registry()
    tools = HandMade([tar([entry('tools/hammer', b'hammer\n')])]).push(registry, 'tools', '1')
    imports = [{'from': tools, 'add': '/tools', 'to': '/tools', 'after': 'install'}]
    app = stapel('app', push_shell(registry, busybox()), **{'import': imports})
    ours = user.checkout(world.project({'werf.yaml': werf(app)}))
    scale_up(mesh, user.start(ours, 'build', '--insecure-registry'), 1)


@long
def test_a_stage_waits_for_a_worker_of_its_platform(world):
    mesh = fronted(world, 'a', 'bc')
    mesh['b'].settings['platforms'] = {'emulate': False}
    for name in 'ab':
        mesh[name].start()
    mesh.wait_for_members({'a': 'alive', 'b': 'alive'})
    ours, _, repo = shop(world, mesh)
    build = mesh.start_build(ours, 'web', *repo, '--require-mesh', f'--platform={FOREIGN}')
    assert any('waiting up to 5m' in line and FOREIGN in line for line in build.stderr)
    mesh['c'].start()
    run = finish(build)
    assert run.code == 0 and len(started(mesh['c'])) == 2, run

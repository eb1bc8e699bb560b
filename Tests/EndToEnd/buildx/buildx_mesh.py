"""`weft docker serve` on a mesh: bake over nodes, the records of builds, and callers over tcp://."""
from pathlib import Path

from mesh_world import CLIENT, NET, Mesh, within
from services import wait_until
from support.blocked_buildx import assert_builds_are_freed
from support.blocked_steps import node_of, sleepers
from support.buildx_mesh_world import BLOCKED, NetworkServer, finish_releasing, on_nodes
from support.buildx_world import Buildx, assert_refused, last_error
from support.docker_world import STAMP, WebServer, commands_run
from support.recorded_builds import builds
from tiers import slow


@slow
def test_bake_outlives_a_node_and_a_second_caller_runs_no_step(world):
    mesh = Mesh(world, 'abc')
    registry = mesh.registry()
    server = on_nodes(world, mesh)
    first = Buildx(world, server.create, registry)
    targets = {'base': (STAMP, None)} | {
        name: (f'FROM parent\nRUN {{ sleep {seconds}; }} 2>/dev/null; cat /proc/sys/kernel/random/uuid > /own\n', 'base')
        for name, seconds in BLOCKED.items()}
    bake = first.start(first.bake_directory(targets), 'bake', '--push')
    wait_until(lambda: bake.still(all(sleepers(mesh, seconds) for seconds in BLOCKED.values())), 'all steps run', 60, pause=0.2)
    places = {seconds: node_of(mesh, seconds) for seconds in BLOCKED.values()}
    assert len(set(places.values())) > 1 and len(commands_run(mesh)) == 1, commands_run(mesh)

    # If it can, it takes the node with it that ran the parent's step.
    victim = max(places.values(), key=lambda node: sum('/RUN' in title for title in node.titles(that='built')))
    lost = {number for seconds, node in places.items() if node is victim for number in sleepers(mesh, seconds)}
    victim.kill()
    wait_until(lambda: not lost & {number for number, _ in mesh.leftovers()}, 'the steps of the killed node have ended')
    finish_releasing(mesh, bake)
    images = {name: first.read(name) for name in targets}
    assert len({image['/stamp'] for image in images.values()}) == 1 and len({images[name]['/own'] for name in BLOCKED}) == 4
    assert [row['outcome'] for row in builds(mesh)] == ['succeeded'] * len(targets), builds(mesh)

    before, digests = commands_run(mesh), registry.digests('app')
    second = Buildx(world, server.create, registry)
    run = finish_releasing(mesh, second.start(second.bake_directory(targets), 'bake', '--push'))
    assert commands_run(mesh) == before, (before, commands_run(mesh), run)
    # Each index has the provenance of its own build.
    assert not set(registry.digests('app').values()) & set(digests.values())
    assert {name: second.read(name) for name in targets} == images


@slow
def test_the_caller_of_another_server_runs_no_step(world):
    mesh = Mesh(world, 'ab', clients={CLIENT: 'default', 'other': 'default'})
    registry, images = mesh.registry(), []
    targets = {'base': (STAMP, None), 'app': ('FROM parent\nRUN cat /proc/sys/kernel/random/uuid > /own\n', 'base')}
    for client in CLIENT, 'other':
        buildx = Buildx(world, on_nodes(world, mesh, client=client).create, registry)
        finish_releasing(mesh, buildx.start(buildx.bake_directory(targets), 'bake', '--push'))
        images.append({name: buildx.read(name) for name in targets})
        assert len(commands_run(mesh)) == 2, commands_run(mesh)
    assert images[0] == images[1]


def test_a_build_that_has_ended_on_nodes_holds_no_files(world):
    mesh = Mesh(world, 'a')
    server = on_nodes(world, mesh)
    assert_builds_are_freed(server, Buildx(world, server.create, mesh.registry()))


def test_the_record_of_a_build_has_its_log_without_secrets(world):
    mesh, token = Mesh(world, 'a'), 'hunter22'
    buildx = Buildx(world, on_nodes(world, mesh).create, mesh.registry())
    directory = buildx.directory(
        'RUN --mount=type=secret,id=TOKEN echo is-$((6 * 7)) $(cat /run/secrets/TOKEN) | busybox tee /said\n')
    run, image = buildx.attempt(directory, '--secret=id=TOKEN', env={'TOKEN': token})
    assert image and image['/said'].data == f'is-42 {token}\n'.encode() and len(commands_run(mesh)) == 1, run
    buildx.fails(buildx.directory('RUN exit 3\n'), says=['Dockerfile:2'])
    failed, succeeded = rows = builds(mesh)
    assert (failed['outcome'], succeeded['outcome'], succeeded['owner']) == ('failed', 'succeeded', CLIENT), rows
    assert succeeded['id'] in run.errors, run
    log = mesh.weft('mesh', 'logs', succeeded['id'])
    assert 'is-42 ' in log.output and token not in log.all, log
    assert not [path for path in Path(mesh['a'].store, 'builds').iterdir() if token.encode() in path.read_bytes()]


def test_callers_over_tcp(world):
    mesh = Mesh(world, 'a', clients={CLIENT: 'default', 'ann': 'default', 'bob': 'default', 'guest': 'pr'},
                classes=[{'name': 'default'}, {'name': 'pr'}])
    fetched = []
    listed, unlisted = (within(mesh.hub, lambda name=name: WebServer(
        world, {'page': lambda: fetched.append(name) or name.encode()}, f'{NET}.1')) for name in ('listed', 'unlisted'))
    # Whatever the server's own config says, the steps of these callers run on nodes.
    server = NetworkServer(world, mesh, f'--allow-fetch={listed.url.removeprefix("http://")}', work={'here': 'always'})
    ann, bob, guest, nobody = map(server.caller, ['ann', 'bob', 'guest', None])
    forbidden = ann.directory('RUN touch /forbidden\n')
    # buildx tries a failed handshake again for 20 seconds, and does not say why it failed.
    anonymous = nobody.start(forbidden, 'build', '.')
    assert '/stamp' in ann.image(ann.directory(STAMP)) and len(commands_run(mesh)) == 1, commands_run(mesh)
    guest.fails(forbidden, says=['class `default`', 'guest'])

    host = unlisted.url.removeprefix('http://')
    ann.fails(ann.directory(f'ADD {unlisted.url}/page /\n'), says=[f'--allow-fetch {host}'])
    ann.fails(forbidden, context=f'{unlisted.url}/page', says=[f'--allow-fetch {host}'])
    assert_refused(ann.docker('buildx', 'bake', f'{unlisted.url}/page'), f'--allow-fetch {host}')
    assert not fetched
    assert bob.image(bob.directory(f'ADD {listed.url}/page /\n'))['/page'].data == b'listed'

    assert 'Notified nodes: a.' in mesh.ca('deny', 'bob', '--reason', 'left the team', space=CLIENT)
    harmless = bob.directory('FROM scratch\nCOPY Dockerfile /\n')
    wait_until(lambda: 'left the team' in last_error(bob.run(harmless).errors), 'the server refuses a revoked caller', 30)
    bob.fails(forbidden, says=['bob', 'revoked'])
    ann.image(harmless)
    assert_refused(anonymous.finish())
    assert len(commands_run(mesh)) == 1, commands_run(mesh)

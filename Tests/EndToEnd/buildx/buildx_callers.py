"""`weft docker serve` as a shared service: whose a build is, fair shares, `du` and `prune`, draining and monitoring."""
import base64
import json
import os
import re
import subprocess
import time
from pathlib import Path

from mesh_world import CLIENT, PORT, Mesh, within
from services import wait_until
from support import git_servers
from support.blocked_steps import release, sleepers
from support.browser import DOWN, TAB
from support.buildx_mesh_world import NetworkServer, blocking, wait_for_step
from support.buildx_world import assert_refused, last_error, served
from support.dashboard_world import assert_only_text, browser, get, serve
from support.docker_world import NEVER, STAMP, commands_run
from support.recorded_builds import BLOCKING, builds, project, start_blocked
from tiers import slow
from world import finish, need

CLIENTS = dict.fromkeys([CLIENT, 'server', 'ann', 'bob'], 'default')
METRICS = '127.0.0.1:7412'


def route(mesh, path):
    return get(mesh, CLIENT, path, url=f'http://{METRICS}')


def metrics(mesh):
    return {name: float(value) for name, value in re.findall(r'(?m)^weft_server_(\S+) (\S+)$', route(mesh, '/metrics')[1])}


def table(mesh, *words):
    run = mesh.weft('mesh', 'builds', *words)
    assert run.code == 0, run
    return [line.split() for line in run.output.splitlines()[1:]]


def commit(directory):
    """Makes it a checkout whose remote has a password, and gives its commit."""
    git = [need('git'), '-C', directory.folder, '-c', 'user.name=test', '-c', 'user.email=test@example.invalid']
    for words in ['init -q', 'remote add origin https://ci:hunter2@git.invalid/team/shop.git', 'add .', 'commit -qm all']:
        subprocess.run([*git, *words.split()], check=True, capture_output=True)
    return subprocess.run([*git, 'rev-parse', 'HEAD'], check=True, capture_output=True, text=True).stdout.strip()


def usage(buildx, *flags):
    run = buildx.docker('buildx', 'du', '--format=json', *flags)
    assert run.code == 0, run
    return {row['ID']: row for row in map(json.loads, run.output.splitlines())}


def prune(buildx, *flags):
    run = buildx.docker('buildx', 'prune', '--force', *flags)
    assert run.code == 0, run
    return run.output


@slow
def test_a_bake_is_one_entry_that_its_caller_can_cancel(world):
    mesh = Mesh(world, 'abc', clients=CLIENTS)
    server = NetworkServer(world, mesh, client='server')
    ann, bob = server.caller('ann'), server.caller('bob')
    directory = ann.bake_directory({'base': (STAMP, None), 'api': ('FROM parent\n' + blocking(2101), 'base'),
                                    'web': ('FROM parent\n' + blocking(2102), 'base')})
    revision = commit(directory)
    bake, other = ann.start(directory, 'bake', '--push'), bob.start(bob.directory(blocking(2103)), 'build', '.')
    for client, seconds in (bake, 2101), (bake, 2102), (other, 2103):
        wait_for_step(mesh, client, seconds)
    wait_until(lambda: len(builds(mesh)) == 4, 'each target has a record')
    rows = [row for row in builds(mesh) if row['caller'] == 'ann']
    [(group, *facts)] = {(row['group'], row['owner'], row['project'], row['commit'], row['repository']) for row in rows}
    assert facts == ['server', 'docker_build', revision, 'https://git.invalid/team/shop.git'], rows
    assert sorted(row['tags'] for row in rows) == [[ann.name(name)] for name in ('api', 'base', 'web')], rows
    entry = [group, 'running', 'shop:app:api,app:base,+1', revision[:8], 'ann']
    for words in ['--limit=2'], ['--running']:
        listed = table(mesh, *words)
        assert len(listed) == 2 and entry in [row[:5] for row in listed], listed
    assert [row[2] for row in table(mesh, group[:8])[-3:]] == ['app:api', 'app:base', 'app:web']
    wait_until(lambda: 'app:web/RUN1  begun-2102\n' in mesh.weft('mesh', 'logs', group).output, 'the log names the target')
    assert '2101' not in mesh.weft('mesh', 'logs', group, 'app:web').output

    refused = mesh.weft('mesh', 'cancel', group, mesh=mesh.config('bob'))
    assert refused.code == 1 and 'that this client may see' in refused.errors and sleepers(mesh, 2101), refused
    cancelled = mesh.weft('mesh', 'cancel', group, mesh=mesh.config('ann'))
    assert (cancelled.code, cancelled.output) == (0, f'Build {group} is cancelled\n'), cancelled
    assert_refused(bake.finish(), 'cancelled by ann')
    wait_until(lambda: not sleepers(mesh, 2101) + sleepers(mesh, 2102), 'its steps have ended')
    assert builds(mesh, group)['outcome'] == 'cancelled' and sleepers(mesh, 2103)

    mesh.ca('deny', 'bob', '--reason', 'left the team', space=CLIENT)
    assert_refused(other.finish(), 'bob is revoked: left the team')
    wait_until(lambda: not sleepers(mesh, 2103), 'the step of the revoked caller has ended')
    [row] = [row for row in builds(mesh) if row['caller'] == 'bob']
    assert (row['outcome'], row['error']) == ('cancelled', 'bob is revoked: left the team'), row
    assert re.search(rf'build cancelled address=\S+ caller=client/bob record={row["id"]} ', server.log), server.log

    assert ann.docker('buildx', 'bake', directory=ann.bake_directory({'good': (STAMP, None), 'bad': ('RNU\n', None)})).code == 1
    [[last, *_]] = table(mesh, '--limit=1')
    wait_until(lambda: builds(mesh, last)['outcome'] == 'failed', 'a Dockerfile that does not parse fails the entry')
    assert 'bad.Dockerfile:2' in builds(mesh, last)['error']


@slow
def test_one_caller_takes_neither_all_slots_nor_all_builds(world):
    mesh = Mesh(world, 'a', clients=CLIENTS)
    server = NetworkServer(world, mesh, '--max-builds=12', f'--metrics-listen={METRICS}', client='server')
    ann, bob, times = server.caller('ann'), server.caller('bob'), range(2110, 2115)
    clients = []
    for seconds in times:
        clients.append(ann.start(ann.directory(blocking(seconds)), 'build', '.'))
        wait_until(lambda: len(builds(mesh, '--running')) == len(clients), 'the build is listed', 60)
    wait_until(lambda: mesh.status()['a']['waiting'] == 3, 'three steps are queued', 60)
    many = ann.bake_directory({f't{seconds}': (blocking(seconds), None) for seconds in times[:3]})
    run = ann.docker('buildx', 'bake', directory=many)
    # buildx's exit code for an exhausted resource.
    assert run.code == 102 and re.search('client/ann has 6 builds already.*--max-builds', last_error(run.errors)), run
    assert metrics(mesh)['refused_total{reason="limit"}'] >= 1

    small = bob.start(bob.directory(blocking(2120)), 'build', '.')
    wait_until(lambda: mesh.status()['a']['waiting'] == 4, "bob's step is queued last", 60)
    release(mesh, next(seconds for seconds in times if sleepers(mesh, seconds)))
    wait_for_step(mesh, small, 2120)
    release(mesh, 2120)
    assert small.finish().code == 0, small.log


def test_du_and_prune_reach_only_the_clones_of_their_caller(world):
    mesh = Mesh(world, 'a', clients=CLIENTS)
    backend = within(mesh.space(CLIENT), lambda: git_servers.Backend(world))
    server = NetworkServer(world, mesh, f'--allow-fetch={backend.host}', client='server')
    ann, bob = server.caller('ann'), server.caller('bob')
    url = backend.url(git_servers.repository(world, 'source.git', {'data': world.random.randbytes(300_000)}))
    directories = {who: who.directory(f'ADD {url} /git\n' + STAMP) for who in (ann, bob)}
    stamps = {who: who.image(directory)['/stamp'] for who, directory in directories.items()}
    wait_until(lambda: all(row['Reclaimable'] for who in (ann, bob) for row in usage(who).values()), 'the builds have ended')
    [(hers, row)], [his] = usage(ann).items(), usage(bob)
    assert hers != his and row['Type'] == 'source.git.checkout', row
    for flag in '--filter=until=1h', '--filter=type=regular', f'--filter=id={his}', '--max-used-space=1GB', '--min-free-space=1':
        assert 'Total:\t0B' in prune(ann, flag), flag
    assert hers in prune(ann, '--all')
    assert (list(usage(ann)), list(usage(bob))) == ([], [his])
    assert len(list(Path(server.store).glob('callers/*/weft/remotes/*.git'))) == 1
    assert {who: who.image(directory)['/stamp'] for who, directory in directories.items()} == stamps
    assert 'PROTOCOL_ERROR' not in server.log, server.log


def test_the_owner_of_a_server_without_a_mesh_prunes_its_build_cache(world):
    _, buildx = served(world)
    directory = buildx.directory('RUN --mount=type=cache,target=/c touch /c/f\n' + STAMP)
    stamp = buildx.image(directory)['/stamp']
    wait_until(lambda: all(row['Reclaimable'] for row in usage(buildx).values()), 'the build has ended')
    assert {row['Type'] for row in usage(buildx).values()} == {'regular', 'exec.cachemount'}
    prune(buildx, '--filter=type=exec.cachemount')
    assert {row['Type'] for row in usage(buildx).values()} == {'regular'} and buildx.image(directory)['/stamp'] == stamp
    wait_until(lambda: prune(buildx, '--all') and not usage(buildx), 'the store is empty')
    assert buildx.image(directory)['/stamp'] != stamp


def test_copied_files_are_counted_and_pruned_with_their_layer(world):
    _, buildx = served(world)
    files = {f'src/{number}': world.random.randbytes(8192) for number in range(400)}
    buildx.build(buildx.directory('FROM scratch\nCOPY src /app\n', files), '-o', 'type=cacheonly')
    wait_until(lambda: all(row['Reclaimable'] for row in usage(buildx).values()), 'the build has ended')
    [(name, row)] = usage(buildx).items()
    assert row['Size'].startswith('3.') and row['Size'].endswith('MB'), row
    assert name in prune(buildx, f'--filter=id={name}') and not usage(buildx)


@slow
def test_sigterm_lets_a_bake_finish_until_the_timeout(world):
    mesh = Mesh(world, 'a', clients=CLIENTS)
    server = NetworkServer(world, mesh, f'--metrics-listen={METRICS}', '--log-json', client='server')
    ann = server.caller('ann')
    wait_until(lambda: route(mesh, '/health') == (200, 'ok\n'), 'the server is healthy')
    directory = ann.bake_directory({'base': (blocking(2130), None), 'app': ('FROM parent\n' + STAMP, 'base')})
    bake = ann.start(directory, 'bake', '--push')
    wait_for_step(mesh, bake, 2130)
    wait_until(lambda: metrics(mesh)['builds_running'] == 2, 'both targets have begun')
    server.process.terminate()
    wait_until(lambda: route(mesh, '/health') == (503, 'draining\n'), 'the server drains')
    values = metrics(mesh)
    assert route(mesh, '/health/live')[0] == 200
    assert [values[name] for name in ('draining', 'callers', 'mesh_reachable')] == [1] * 3
    assert 29 < (values['certificate_end_seconds{certificate="tls"}'] - time.time()) / 86400 < 31, values

    # Its port is free for the next server.
    successor = NetworkServer(world, mesh, '--drain-timeout=1s', client='server', listen=server.create.split()[-1])
    release(mesh, 2130)
    assert bake.finish().code == 0 and '/stamp' in ann.read('app'), bake.log
    assert server.process.wait(30) == 0, server.log
    lines = [json.loads(line) for line in server.log.splitlines()]
    assert sorted((line['message'], line['caller'], line['tags']) for line in lines if 'record' in line) == [
        ('build succeeded', 'client/ann', ann.name(name)) for name in ('app', 'base')], lines

    assert ann.docker('buildx', 'bake', directory=directory).code == 0 and len(commands_run(mesh)) == 2, commands_run(mesh)
    late = ann.start(ann.directory(blocking(2131)), 'build', '.')
    wait_for_step(mesh, late, 2131)
    successor.process.terminate()
    assert_refused(late.finish(), '--drain-timeout=1s')
    assert successor.process.wait(30) == 0, successor.log
    wait_until(lambda: not sleepers(mesh, 2131), 'the step has ended')


@slow
def test_a_replaced_identity_is_taken_without_a_restart(world):
    mesh = Mesh(world, 'a', clients={**CLIENTS, 'next': 'default'})
    path, config = world.path('identity'), world.path('server.yaml')
    Path(config).write_text('{}')

    def install(name):
        own = f'{mesh.tls}/clients/{name}/{name}'
        fields = {'certificate': Path(f'{own}.pem').read_text() + Path(mesh.tls, 'authority.pem').read_text(),
                  'key': Path(f'{own}.key').read_text(), 'join': [f'{mesh["a"].address}:{PORT}']}
        Path(path + '.new').write_text(f'weft-identity-1.{base64.b64encode(json.dumps(fields).encode()).decode()}\n')
        os.rename(path + '.new', path)

    install('server')
    server = NetworkServer(world, mesh, f'--metrics-listen={METRICS}', f'--mesh={config}', env={'WEFT_MESH_IDENTITY_FILE': path})
    ann = server.caller('ann')
    running = ann.start(ann.directory(blocking(2140)), 'build', '.')
    wait_for_step(mesh, running, 2140)
    Path(path).write_text('damaged')
    wait_until(lambda: f'$WEFT_MESH_IDENTITY_FILE names {path}: its content' in route(mesh, '/health')[1], 'the fault is shown')
    install('next')
    wait_until(lambda: 'identity=next' in server.log, 'the server has taken the identity')
    release(mesh, 2140)
    assert running.finish().code == 0, running.log

    # Only the new identity can hear of the second revocation.
    mesh.ca('deny', 'server', space=CLIENT)
    running = ann.start(ann.directory(blocking(2141)), 'build', '.')
    wait_for_step(mesh, running, 2141)
    mesh.ca('deny', 'ann', space=CLIENT)
    assert_refused(running.finish(), 'ann is revoked')
    assert [row['owner'] for row in builds(mesh)] == ['next', 'server'] and route(mesh, '/health')[0] == 200
    mesh['a'].kill()
    wait_until(lambda: route(mesh, '/health')[0] == 503, 'the server misses its mesh', 60)


def test_a_revoked_client_stops_waiting_for_nodes(world):
    mesh = Mesh(world, 'a', clients=CLIENTS)
    process, _ = start_blocked(mesh, project(world, BLOCKING), client='bob', work=NEVER)
    mesh.ca('deny', 'bob', '--reason', 'left the team', space=CLIENT)
    run = finish(process)
    assert run.code == 1 and re.search(r"Error: .*rejects this client's certificate .*left the team", run.errors), run


@slow
def test_the_dashboard_shows_a_bake_of_twelve_as_one_build(world):
    mesh = Mesh(world, 'abc', clients=CLIENTS)
    ann = NetworkServer(world, mesh, client='server').caller('ann')
    names = 'api auth billing cart catalog gateway mail orders search web worker'.split()
    directory = ann.bake_directory({'base': ('RUN sleep 1\n', None)} | {
        name: (f'FROM parent\nRUN echo made-{name}; sleep 1.{len(name)}\n' + blocking(2150) * (name == 'web'), 'base')
        for name in names})
    revision, page = commit(directory), browser(mesh)
    page.open(serve(mesh))
    bake = ann.start(directory, 'bake', '--push')
    page.expect('#builds tr', rf'running shop .*app:api.* 10 more {revision[:8]} ann ')
    assert len(page.texts('#builds tr')) == 1
    page.screenshot('overview')
    page.click('#builds a')
    page.expect('#facts', 'Repository https://git.invalid/team/shop.git')
    wait_for_step(mesh, bake, 2150)
    release(mesh, 2150)
    assert bake.finish().code == 0, bake.log
    page.expect('#outcome', 'succeeded')
    page.screenshot('bake')
    page.keys('/made-cart' + TAB + DOWN)
    page.expect('#stages .stage', '^app:cart/RUN1 built .*RUN echo made-cart')
    page.expect('#log .text', '^made-cart$')
    page.expect('#details', 'After app:base/')
    page.click('#whole-log')
    page.expect('#log-title', '^Log of app:cart$')
    page.click('#show-graph')
    assert len(page.texts('.image[title$="needs app:base"]')) == 11
    page.screenshot('images')
    page.click('#show-targets')
    assert len(page.texts('#targets tr')) == 12
    page.screenshot('targets')
    page.click('#targets a')
    page.expect('#facts', f'Tags {ann.name("api")} ')
    assert_only_text(page)

"""Steps and cache mounts outlive the nodes of a mesh, in a remote cache or with a peer (RemoteCache.md)."""
import concurrent.futures
import json
import re
import signal
import threading
from pathlib import Path

from mesh_hostile import RELOAD_SECONDS_MAX
from mesh_world import Node
from services import wait_until
from support.docker_world import NEVER, Builder, build_at_once, commands_run
from support.joined_hosts import Hosts
from support.mesh_cache_world import (
    BELOW_SOURCE,
    CLASSES,
    STAMPS,
    STEPS,
    WAIT_SECONDS_MAX,
    Team,
    is_cache_write,
    metric,
    reused,
)
from support.registry_auth import auths
from tiers import long, slow


def history(image):
    return image['/history'].data.decode().split()


def assert_warm(images, first):
    for image in images:
        assert reused(image, first) == BELOW_SOURCE, reused(image, first)
        assert history(image)[0] == 'first' and image['/source'].data.decode().strip() in history(image), history(image)


# The nodes' setting

@slow
def test_new_workers_are_warm_after_all_were_killed(world):
    team = Team(world, 'vabcd')
    team.start('vab')
    first = team.build_twice('first')
    team.replace('ab', 'cd')
    before = len(commands_run(team.mesh))
    assert_warm(team.build(['ann', 'bob', 'eve']), first)
    assert len(commands_run(team.mesh)) == before + 3, commands_run(team.mesh)
    assert team.count('hit')


@long
def test_a_build_that_waits_for_the_first_worker_is_warm(world):
    team = Team(world, 'vab', voters='v')
    team.start('va')
    first = team.build_twice('first')
    team.kill('a')
    team.mesh.wait_for_members({'v': 'alive', 'a': 'dead'})
    with concurrent.futures.ThreadPoolExecutor() as pool:
        builds = pool.submit(team.build, ['ann', 'bob'])
        wait_until(lambda: builds.done() or metric(team.mesh['v'], 'weft_stages_backlog') >= 2, 'jobs wait', WAIT_SECONDS_MAX)
        team.start('b')
        assert_warm(builds.result(), first)
    assert len(commands_run(team.mesh)) == len(STAMPS) + 2, commands_run(team.mesh)


@slow
def test_an_unchanged_push_needs_no_worker_and_moves_no_layer(world):
    team, requests = Team(world, 'avb'), []
    team.start('a')
    first = team.build_twice('first')
    team.kill('a')
    layers = team.layers('app') | {*team.cache.layers()}
    team.relay.fault = lambda method, path: requests.append((method, path))
    for name in 'vb':
        team.start(name)
        assert reused(team.build_twice('first'), first) == STAMPS
        team.wait_until_written()
        moved = [(method, path) for method, path in requests
                 if method in ('GET', 'PUT') and any(layer.partition(':')[2] in path for layer in layers)]
        assert requests and not moved and team.layers('app') <= layers, (name, moved)


@long
def test_builds_do_not_wait_for_writes_and_sigterm_does(world):
    team = Team(world, 'ab')
    may_write = team.hold_writes()
    team.start('a')
    first, node = team.build_twice('first'), team.mesh['a']
    assert metric(node, 'weft_remote_cache_pending') and not team.registry.tags('cache')
    node.signal(signal.SIGTERM)
    # Without a flush, the node would be gone by then.
    threading.Timer(2, may_write.set).start()
    assert node.process.wait(WAIT_SECONDS_MAX) == 0
    team.start('b')
    assert_warm(team.build(['ann', 'bob']), first)


@long
def test_nodes_use_their_own_login_and_may_leave_mounts_out(world):
    team = Team(world, 'ab')
    locked, login = team.mesh.registry(locked=True), Path(world.path('login'))
    login.mkdir()
    (login / 'config.json').write_text(json.dumps(auths({locked.host: f'{locked.USER}:{locked.PASSWORD}'})))
    team.use_cache(locked, dockerConfig=str(login), mounts=False)
    team.start('a')
    first = team.build_twice('first')
    team.replace('a', 'b')
    edited = team.build_twice('edited')
    assert reused(edited, first) == BELOW_SOURCE and history(edited) == ['edited'], (reused(edited, first), history(edited))


@slow
def test_a_class_reads_only_what_it_trusts(world):
    team = Team(world, 'ab', **CLASSES)
    team.start('a')
    first = team.build_twice('first', client='tests')
    team.replace('a', 'b')
    (_, trusting), (_, stranger) = build_at_once([team.job('first', client='release'), team.job('first')])
    assert reused(trusting, first) == STAMPS, reused(trusting, first)
    assert not reused(stranger, first) and history(stranger) == ['first'], (reused(stranger, first), history(stranger))
    assert_warm(team.build(['edited'], client='tests'), first)
    alone = team.build_without_mesh('first', f'--cache-from=type=registry,ref={team.repo}:mesh,class=tests')
    assert reused(alone, first) == STAMPS, reused(alone, first)


def assert_rebuilt_and_repaired(team, first):
    """On the nodes `b` and `c`."""
    team.start('b')
    second = team.build_twice('first')
    assert not reused(second, first) and history(second) == ['first'], (reused(second, first), history(second))
    team.replace('b', 'c')
    assert_warm(team.build(['ann', 'bob']), second)


def with_a_cache_and_no_node(world):
    team = Team(world, 'abc')
    team.start('a')
    first = team.build_twice('first')
    team.kill('a')
    return team, first


@long
def test_a_revoked_builders_steps_and_mounts_are_misses(world):
    team, first = with_a_cache_and_no_node(world)
    team.mesh.ca('deny', 'a')
    assert_rebuilt_and_repaired(team, first)


@long
def test_a_revocation_reaches_steps_that_a_node_has_already_read(world):
    team, first = with_a_cache_and_no_node(world)
    team.start('b')
    assert_warm(team.build(['ann', 'bob']), first)
    team.mesh.ca('deny', 'a')
    wait_until(lambda: 'certificates reloaded' in team.mesh['b'].log, 'the deny list is read', RELOAD_SECONDS_MAX)
    assert not reused(team.build_twice('first'), first)


def assert_swaps_are_misses(world, pattern):
    """Each match in the cache's text is replaced by another one."""
    team, first = with_a_cache_and_no_node(world)
    found = [part for manifest in team.cache.manifests() for part in re.findall(pattern, team.cache.text(manifest))]
    team.cache.rewrite(lambda text: re.sub(pattern, lambda own: next(other for other in found if other != own[0]), text))
    assert_rebuilt_and_repaired(team, first)


@long
def test_entries_with_other_blobs_are_misses(world):
    assert_swaps_are_misses(world, r'(?m)(?<=^ blob sha256:.{64} ).*')


@long
def test_entries_without_their_own_seal_are_misses(world):
    assert_swaps_are_misses(world, r'(?m)^ seal .*')


@long
def test_entries_under_another_key_are_misses(world):
    assert_swaps_are_misses(world, r'(?m)(?:(?<=^step )|(?<=^mount ))\S+')


@long
def test_missing_blobs_are_misses_for_a_push(world):
    team, first = with_a_cache_and_no_node(world)
    for digest in team.cache.layers():
        team.registry.lose_blob(digest)
    assert_rebuilt_and_repaired(team, first)


@long
def test_missing_blobs_are_misses_for_a_step_above_them(world):
    team, first = with_a_cache_and_no_node(world)
    for digest in team.cache.layers():
        team.registry.lose_blob(digest)
    team.start('bc')
    for image in team.build(['ann', 'bob']):
        assert not reused(image, first) and 'first' not in history(image), (reused(image, first), history(image))


@long
def test_an_outage_fails_no_build_and_writes_resume_after_it(world):
    team = Team(world, 'ab')
    cache = team.mesh.registry()
    team.use_cache(cache)
    cache.stop()
    team.start('a')
    first = team.build_twice('first')
    wait_until(lambda: team.count('error'), 'the outage is counted', WAIT_SECONDS_MAX)
    assert re.search(r'warn.*cache', team.mesh['a'].log, re.I), team.mesh['a'].log[-2000:]
    cache.start()
    wait_until(lambda: team.build([f'edit-{world.random.random()}']) and team.count('written'), 'writes resume', 120, pause=2)
    team.build(['last'])
    team.replace('a', 'b')
    assert_warm(team.build(['ann', 'bob']), first)


def test_a_joining_node_inherits_the_setting(world):
    hosts = Hosts(world)
    registry = hosts.network.registry()
    cache = {'repo': f'{registry.host}/cache', 'plainHTTP': True}
    hosts.init(extra=f'cache: {json.dumps(cache)}\n')
    hosts.join('b', hosts.token('node'))
    assert hosts.ask('drain', 'a').code == 0
    config = hosts.directory('a') / 'mesh.yaml'
    config.write_text(f'{config.read_text()}\nwork: {json.dumps(NEVER)}\n')
    builder = Builder(world, registry, [f'--mesh={config}', '--require-mesh', '--insecure-registry'])
    builder.image(builder.directory(STEPS, {'source': 'first\n'}))
    joined = Node(hosts.network, 'b', hosts.addresses['b'], {})
    wait_until(lambda: metric(joined, 'weft_remote_cache_total{outcome="written"}'), 'b writes', WAIT_SECONDS_MAX)
    assert registry.tags('cache')


@long
def test_a_setting_with_a_login_is_not_inherited(world):
    hosts, login = Hosts(world), Path(world.path('login'))
    login.mkdir()
    (login / 'config.json').write_text('{}')
    cache = {'repo': f'{hosts.network.registry().host}/cache', 'plainHTTP': True, 'dockerConfig': str(login)}
    hosts.init(extra=f'cache: {json.dumps(cache)}\n')
    hosts.join('b', hosts.token('node'))
    assert [cache['repo'] in (hosts.directory(host) / 'node.yaml').read_text() for host in 'ab'] == [True, False]


# The jobs' flags

@slow
def test_flags_carry_signed_steps_to_new_nodes(world):
    team = Team(world, 'abc', has_setting=False)
    team.start('a')
    first = team.build_twice('first', f'--cache-to=type=registry,ref={team.repo},mode=max')
    team.replace('a', 'bc')
    found = [reused(image, first) for image in team.build(['first', 'ann', 'bob'], f'--cache-from={team.repo}')]
    assert found == [STAMPS, BELOW_SOURCE, BELOW_SOURCE], found
    assert len(commands_run(team.mesh)) == len(STAMPS) + 2, commands_run(team.mesh)


@long
def test_flags_import_nothing_unsigned_revoked_or_of_another_class(world):
    team = Team(world, 'abc', has_setting=False, **CLASSES)
    unsigned = team.build_without_mesh('first', f'--cache-to={team.repo}')
    assert team.cache.segments()
    team.start('a')
    signed = team.build_twice('first', f'--cache-from={team.repo}', f'--cache-to=type=local,dest={world.path("cache")}')
    assert not reused(signed, unsigned)
    team.replace('a', 'b')
    flag = f'--cache-from=type=local,src={world.path("cache")}'
    (_, own), (_, other) = build_at_once([team.job('first', flag), team.job('first', f'{flag},class=default', client='tests')])
    assert (reused(own, signed), reused(other, signed)) == (STAMPS, set())
    team.mesh.ca('deny', 'a')
    team.replace('b', 'c')
    assert not reused(team.build_twice('first', flag), signed)


# Handover

def hand_over(team, name):
    node = team.mesh[name]
    assert node.stop(WAIT_SECONDS_MAX) == 0 and 'cached steps were handed over' in node.log, node.log[-1500:]


@long
def test_an_idle_node_hands_its_steps_to_a_worker_at_sigterm(world):
    team = Team(world, 'vabc', has_setting=False)
    team.start('va')
    first = team.build_twice('first')
    team.start('b')
    hand_over(team, 'a')
    assert_warm(team.build(['ann']), first)
    # `b` has used the lower steps, but not built them.
    team.start('c')
    hand_over(team, 'b')
    team.kill('v')
    assert_warm(team.build(['bob', 'eve']), first)


@long
def test_a_node_whose_writes_were_refused_hands_its_steps_over(world):
    team = Team(world, 'ab')
    team.relay.fault = lambda method, path: (403, False) if is_cache_write(method, path) else None
    team.start('a')
    first = team.build_twice('first')
    wait_until(lambda: team.count('error'), 'a write fails', WAIT_SECONDS_MAX)
    team.start('b')
    hand_over(team, 'a')
    assert_warm(team.build(['ann', 'bob']), first)


@long
def test_a_node_whose_flush_hangs_hands_its_steps_over(world):
    team = Team(world, 'ab', drainTimeout='10s')
    team.hold_writes()
    team.start('a')
    first = team.build_twice('first')
    team.start('b')
    hand_over(team, 'a')
    assert_warm(team.build(['ann', 'bob']), first)


# With an earlier release

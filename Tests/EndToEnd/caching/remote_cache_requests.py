"""What a remote cache asks of a hosted registry, which counts requests and may never collect an untagged manifest."""
import json
import time

from images import HandMade, entry, tar
from support.docker_world import NEVER, Builder, WebServer
from support.mesh_cache_world import Team, metric
from support.registry_proxy import error, start_proxy
from support.remote_cache_world import (
    APPEND,
    BLOB_DAMAGES,
    MARKER_TAG,
    UNREADABLE,
    LocalCache,
    RegistryCache,
    both_kinds,
    job,
    prune,
    seen,
    step,
)
from tiers import long, slow

# So many segments call for an index.
UNINDEXED_MAX = 8
# A node lists a repository with more tags only now and then.
SMALL_LISTING_MAX = 500


def copies(count):
    """Steps that need no container. Only the last reads `source`."""
    return 'FROM scratch\n' + ''.join(f'COPY fixed /n{number}\n' for number in range(count - 1)) + 'COPY source /\n'


def behind_a_proxy(world):
    proxy = start_proxy(world)
    return Builder(world), proxy, RegistryCache(proxy.registry, host=proxy.host)


def test_an_export_is_one_manifest_of_what_is_new(world):
    builder, proxy, cache = behind_a_proxy(world)
    directory = builder.directory(copies(10), {'fixed': 'text'})
    # Beside its layers, an export uploads its records and a config.
    for source, manifests, uploads in ('1', 1, 12), ('1', 0, 0), ('2', 1, 3), ('1', 0, 0):
        directory.write({'source': source})
        proxy.requests.clear()
        job(builder, directory, *cache.both, runs='')
        kinds = ('PUT', 'manifests'), ('PUT', 'uploads'), ('GET', 'tags'), ('GET', 'manifests')
        counts = [len(proxy.seen(*kind)) for kind in kinds]
        assert counts == [manifests, uploads, 1, 0], proxy.requests


@slow
def test_a_manifest_has_no_more_layers_than_gitlab_accepts(world):
    builder, cache = Builder(world), RegistryCache(world.registry())
    stages = ''.join(f'FROM scratch AS s{stage}\n' + ''.join(f'COPY source /s{stage}/n{number}\n' for number in range(70))
                     for stage in range(3))
    last = 'FROM BASE\n' + ''.join(f'COPY --from=s{stage} / /\n' for stage in range(3)) + step('app')
    directory = builder.directory(stages + last, {'source': '1'})
    first = job(builder, directory, cache.write, runs='app').image
    assert len(cache.layers()) == 214 and [len(each['layers']) < 200 for each in cache.manifests()] == [True] * 3
    assert job(builder, directory, cache.read, runs='').image == first


@slow
def test_a_lookup_reads_few_segments_of_a_long_log(world):
    builder, proxy, cache = behind_a_proxy(world)
    directory, images = builder.directory(f'{step("deps")}COPY source /\n{step("app")}'), []
    for source in range(2 * UNINDEXED_MAX + 2):
        directory.write({'source': str(source)})
        images.append(job(builder, directory, *cache.both, runs='app' if source else 'app deps').image)
    records = {manifest['layers'][0]['digest'] for manifest in cache.manifests()}
    assert len(cache.segments('i')) == 2
    for source in 0, UNINDEXED_MAX, len(images) - 1:
        directory.write({'source': str(source)})
        proxy.requests.clear()
        assert job(builder, directory, cache.read, runs='').image == images[source]
        # The index, the two segments beyond it, and the one with the last step.
        assert len([each for each in proxy.seen('GET', 'blobs') if each.reference in records]) <= 4, proxy.requests

    # A damaged index costs requests and no hit, and the next export replaces it.
    directory.write({'source': '0'})
    for count, damage in enumerate(BLOB_DAMAGES.values(), start=3):
        damage(cache.records_of([*cache.segments('i').values()][-1]))
        assert job(builder, directory, *cache.both, runs='').image == images[0]
        assert len(cache.segments('i')) == count
    assert prune(world, cache, '--older-than=1d')['deletedEntries'] == 3 and len(cache.segments('i')) == 1
    assert job(builder, directory, cache.read, runs='').image == images[0]


@slow
def test_what_is_superseded_keeps_its_tag_until_it_is_pruned(world):
    """A directory needs no pruning for that."""
    builder, (registry, directory) = Builder(world), both_kinds(world)
    # With other file times, the refreshed step would have another content key.
    checkout = builder.directory(APPEND, {'source': 'er'})
    for cache in registry, directory:
        assert seen(builder, 'old', *cache.both) == 'old'
        for flags, expected in ([], b'older'), (['--no-cache'], b'er'):
            assert job(builder, checkout, *cache.both, *flags, runs='app').image['/seen'].data == expected
    assert len(registry.manifests()) == 6 and not registry.untagged()
    assert prune(world, registry, '--older-than=1d')['deletedEntries'] == 3
    for cache in registry, directory:
        assert len(cache.manifests()) == 3 and seen(builder, 'a', cache.read) == 'era'
    assert not registry.untagged() and not directory.holding(b'older')


@slow
def test_a_directory_keeps_the_blobs_that_a_running_export_relies_on(world):
    """A refresh reads the cache of its export before its steps run. One of those lets another job export."""
    builder, cache, web = Builder(world), LocalCache(world.path('cache')), WebServer(world, {})
    shared, counts = builder.directory(step('shared')), []
    job(builder, shared, cache.write, runs='shared')

    def supersede():
        job(builder, shared, cache.write, runs='shared')
        counts.append(len(cache.segments()))
        return b''

    web.pages['export'] = supersede
    waiting = builder.directory(step('app', f'busybox wget -qO /dev/null {web.url}/export', '--network=host'))
    job(builder, waiting, cache.write, '--no-cache', '--allow=network.host', runs='app')
    job(builder, shared, *cache.both, runs='')
    assert counts == [2] and len(cache.segments()) == 2
    cache.check_format()


@slow
def test_a_segment_that_was_dropped_during_a_build_is_no_damage(world):
    """The build has read the index, and needs the mount's segment only after another job has superseded it."""
    builder, cache, web = Builder(world), LocalCache(world.path('cache')), WebServer(world, {})
    assert seen(builder, 'a', *cache.both) == 'a'
    for number in range(UNINDEXED_MAX):
        job(builder, builder.directory(step(f'n{number}')), cache.write, runs=None)
    web.pages['export'] = lambda: seen(builder, 'b', *cache.both).encode()
    directory = builder.directory(f'RUN --network=host busybox wget -qO /other {web.url}/export\n{APPEND}', {'source': 'c'})
    assert job(builder, directory, cache.read, '--allow=network.host', runs='app').image['/seen'].data == b'abc'


def test_credentials_that_cannot_list_tags_get_a_warning(world):
    builder, proxy, cache = behind_a_proxy(world)
    proxy.handle = lambda request: request.kind == 'tags' and error(403, 'DENIED', 'no right to list')
    run = job(builder, builder.directory(step('app')), cache.read, runs='app', warns=[UNREADABLE])
    assert 'list the tags' in run.errors, run


# On a mesh

def cache_requests(team, action):
    requests = []
    team.relay.fault = lambda method, path: requests.append(f'{method} {path}') if path.startswith('/v2/cache/') else None
    action()
    team.wait_until_written()
    return requests


@slow
def test_a_node_writes_steps_together_and_a_warm_build_costs_one_request(world):
    team = Team(world, 'a')
    team.start('a')
    builder = team.job('unused')[0]
    directory = builder.directory(copies(10), {'fixed': 'text', 'source': '1'})
    cache_requests(team, lambda: builder.image(directory))
    assert len(team.cache.layers()) == 10 and len(team.cache.manifests()) < 10
    requests = cache_requests(team, lambda: team.job('unused')[0].image(directory))
    assert len(requests) == 1 and '/tags/list' in requests[0], requests


@slow
def test_a_job_asks_a_cache_that_refuses_on_one_node_only(world):
    check_one_node_reads(world, lambda: (403, False))


@long
def test_a_job_waits_for_a_cache_that_hangs_on_one_node_only(world):
    check_one_node_reads(world, lambda: time.sleep(60))


def check_one_node_reads(world, fault):
    team = Team(world, 'ab')
    team.start('ab')
    team.relay.fault = lambda method, path: fault() if path.startswith('/v2/cache/') else None
    builder = team.job('unused')[0]
    stages = ''.join(f'FROM BASE AS s{number}\n{step(f"n{number}", "sleep 1")}' for number in range(6))
    copied = ''.join(f'COPY --from=s{number} /n{number} /\n' for number in range(6))
    builder.image(builder.directory(f'{stages}FROM scratch\n{copied}'))
    assert all(metric(node, 'weft_remote_cache_pending') for node in team.nodes), 'both nodes ran steps'
    assert ['cannot read the cache' in node.log for node in team.nodes].count(True) == 1


@slow
def test_a_node_learns_of_a_refresh_in_a_large_cache_without_a_listing_for_each_build(world):
    """The two nodes share only their CA and the cache."""
    team = Team(world, 'ab')
    HandMade([tar([entry('filler')])]).push(team.registry, 'cache', 'filler')
    filler = team.registry.manifest('cache', 'filler')[0]
    for number in range(SMALL_LISTING_MAX):
        team.registry.push_manifest('cache', f'filler-{number}', json.dumps(filler).encode(), filler['mediaType'])
    directory = team.builder.directory(step('update'))

    def update(node, *flags):
        builder = team.builder.with_empty_store()
        builder.flags = [*team.mesh.flags(via=[node], work=NEVER), '--require-mesh', '--insecure-registry', *flags]
        return builder.image(directory)['/update']

    for name in 'ab':
        team.mesh[name].start(join=[])
    old = update('a')
    requests = cache_requests(team, lambda: update('a'))
    assert any('/manifests/weft-cache-0-' in request for request in requests), requests
    for count in 1, 2:
        refreshed = update('b', '--no-cache')
        team.wait_until_written()
        assert update('a') == refreshed != old
        assert len([*filter(MARKER_TAG.fullmatch, team.cache.tags())]) == count

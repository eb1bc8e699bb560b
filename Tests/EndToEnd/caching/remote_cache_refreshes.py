"""A remote cache keeps the result that a refresh has replaced. Neither pruning nor damage may bring that back."""
import json

from support.docker_world import Builder
from support.registry_proxy import error, start_proxy
from support.remote_cache_world import (
    BLOB_DAMAGES,
    DAMAGED,
    KIB,
    LAYOUT_TAG,
    UNFETCHED,
    LocalCache,
    RegistryCache,
    both_kinds,
    build,
    corrupt,
    job,
    prune,
    run_prune,
    step,
)
from tiers import long, slow

# As many as an OCI index may list.
DIRECTORY_TAGS_MAX = 1000


def refreshed(builder, cache):
    """A project whose old segment is still needed for its last step. The refresh's segment has 100 KiB."""
    steps = f'{step("update")}COPY data /\n'
    old = builder.directory(steps, {'data': 'small'})
    job(builder, old, cache.write, runs='update')
    job(builder, builder.directory(steps, {'data': builder.world.random.randbytes(100 * KIB)}), cache.write, '--no-cache',
        runs='update')
    return old


def test_a_budget_that_drops_a_refresh_drops_the_old_result(world):
    builder = Builder(world)
    for cache in both_kinds(world):
        directory = refreshed(builder, cache)
        assert prune(world, cache, '--budget=200KiB')['deletedEntries'] == 0
        assert prune(world, cache, '--budget=50KiB')['deletedEntries'] == 2
        job(builder, directory, cache.read, runs='update')


@slow
def test_a_refresh_stays_if_the_old_result_cannot_be_deleted(world):
    builder, proxy = Builder(world), start_proxy(world)
    cache = RegistryCache(proxy.registry, host=proxy.host)
    refreshed(builder, cache)
    before = cache.segments()
    old = proxy.registry.manifest('cache', next(iter(before)))[1]
    proxy.handle = lambda request: (
        request.method == 'DELETE' and request.reference == old and error(412, 'PRECONDITION', 'the tag is immutable'))
    run = run_prune(world, cache.place, '--json', '--budget=0B')
    assert run.code == 1 and json.loads(run.output)['keptEntries'] == 2 and cache.segments() == before, run


@slow
def test_a_damaged_refresh_makes_all_earlier_entries_misses(world):
    builder = Builder(world)
    for number, damage in enumerate(BLOB_DAMAGES.values()):
        for cache in RegistryCache(world.registry()), LocalCache(world.path(f'cache-{number}')):
            directory = refreshed(builder, cache)
            [manifest] = cache.segments('r').values()
            damage(cache.records_of(manifest))
            job(builder, directory, cache.read, runs='update', warns=[DAMAGED])
            # The index that this export writes says so too, and a prune deletes the old segment.
            job(builder, builder.directory(step('other')), cache.write, runs='other', warns=[DAMAGED])
            job(builder, directory, cache.read, runs='update')
            prune(world, cache, '--older-than=1d')
            assert len(cache.segments('s')) == 1
            job(builder, directory, cache.read, runs='update')


@slow
def test_an_earlier_refresh_counts_behind_a_damaged_segment(world):
    builder = Builder(world)
    for cache in both_kinds(world):
        warm, directory = builder.with_empty_store(), builder.directory(f'{step("update")}COPY data /\n', {'data': 'one'})
        build(warm, directory, cache.write, runs='update')
        job(builder, directory, cache.write, '--no-cache', runs='update')
        # This export has the refreshed step too, as an input.
        directory.write({'data': 'two'})
        job(builder, directory, *cache.both, runs='')
        cache.records_of([*cache.segments('r').values()][-1]).unlink()
        directory.write({'data': 'one'})
        rebuilt = build(warm, directory, *cache.both, runs='update', warns=[DAMAGED]).image
        prune(world, cache, '--older-than=1d')
        assert job(builder, directory, cache.read, runs='').image == rebuilt


@slow
def test_a_refresh_with_a_damaged_manifest_is_pruned_with_the_old_result(world):
    builder, cache = Builder(world), LocalCache(world.path('cache'))
    directory = refreshed(builder, cache)
    corrupt(cache.blob_path(cache.load(json.loads(cache.index.read_bytes())['manifests'][0])['manifests'][0]['digest']))
    assert prune(world, cache, '--older-than=1d')['deletedEntries'] == 2
    job(builder, directory, cache.read, runs='update')


@slow
def test_a_directory_keeps_a_refresh_whose_layer_is_lost(world):
    builder, cache = Builder(world), LocalCache(world.path('cache'))
    directory = refreshed(builder, cache)
    [manifest] = cache.segments('r').values()
    cache.blob_path(manifest['layers'][1]['digest']).unlink()
    job(builder, builder.directory(step('other')), cache.write, runs='other')
    job(builder, directory, cache.read, runs='update', warns=[UNFETCHED])


@long
def test_a_full_directory_drops_the_old_result_with_the_refresh(world):
    """The index lists the old result as the later one, as after a slow export. Copies of another tag fill it."""
    builder, cache = Builder(world), LocalCache(world.path('cache'))
    directory = refreshed(builder, cache)
    job(builder, builder.directory(step('filler')), cache.write, runs='filler')
    top = json.loads(cache.index.read_bytes())
    index = cache.load(top['manifests'][0])
    filler, refresh, old = index['manifests']
    fillers = [{**filler, 'annotations': {LAYOUT_TAG: f'weft-cache-{number:056x}'}} for number in range(DIRECTORY_TAGS_MAX - 2)]
    index['manifests'] = [old, *fillers, refresh]
    top['manifests'][0].update(cache.save_blob(json.dumps(index).encode()))
    cache.index.write_text(json.dumps(top))
    job(builder, builder.directory(step('other')), cache.write, runs='other')
    assert DIRECTORY_TAGS_MAX / 2 < len(cache.tagged()) < DIRECTORY_TAGS_MAX and not cache.segments('r')
    job(builder, directory, cache.read, runs='update')

"""A remote cache that is missing, damaged or unwritable is a warning and a miss, and an export repairs it."""
import shutil
import time
from pathlib import Path

from support.buildx_world import Buildx, Server
from support.docker_world import Builder
from support.registry_proxy import error, start_proxy
from support.remote_cache_world import (
    ALL,
    BLOB_DAMAGES,
    DAMAGED,
    EMPTY,
    IGNORED,
    STEPS,
    UNFETCHED,
    UNREADABLE,
    UNWRITABLE,
    LocalCache,
    RegistryCache,
    both_kinds,
    build,
    check_run,
    corrupt,
    job,
    step,
)
from tiers import long, slow

CHAIN = f'{step("deps")}COPY source /\n{step("app", "cat /deps /source > /seen")}'


@slow
def test_other_types_are_ignored_and_malformed_values_refused(world):
    builder = Builder(world)
    directory, cache = builder.directory('FROM scratch\nCOPY Dockerfile /\n'), RegistryCache(builder.registry)
    for flag in ('--cache-from=type=gha', '--cache-to=type=s3', '--cache-from=type=azblob', '--cache-to=type=inline'):
        run = build(builder, directory, flag, runs='', warns=[IGNORED])
        assert 'type=registry' in run.errors, run
    for flag in ('--cache-from=type=registry', '--cache-to=type=local', f'--cache-to={builder.registry.host}/UPPER',
                 f'{cache.write_min},mode=most'):
        run = builder.run(directory, flag)
        assert run.code == 64 and 'is invalid' in run.errors and 'type=registry' in run.errors, run
    assert not cache.tags()


def test_a_cache_that_refuses(world):
    builder, locked, good = Builder(world), RegistryCache(world.registry(locked=True)), RegistryCache(world.registry())
    directory = builder.directory(CHAIN, {'source': '1'})
    job(builder, directory, *locked.both, *good.both, runs='app deps', warns=[UNREADABLE, UNWRITABLE])
    job(builder, directory, good.read, LocalCache(directory.path('source/cache')).write, runs='', warns=[UNWRITABLE])
    good.registry.read_only()
    directory.write({'source': '2'})
    job(builder, directory, locked.read, *good.both, runs='app', warns=[UNREADABLE, UNWRITABLE])


@long
def test_a_registry_that_is_down(world):
    builder, cache = Builder(world), RegistryCache(world.registry())
    cache.registry.stop()
    job(builder, builder.directory(STEPS, {'source': '1'}), *cache.both, runs=ALL, warns=[UNREADABLE, UNWRITABLE])


@slow
def test_a_cache_that_asks_for_a_long_wait_is_not_waited_for(world):
    """Without a limit, each mount would ask again after the wait."""
    builder, proxy = Builder(world), start_proxy(world)
    cache = RegistryCache(proxy.registry, host=proxy.host)
    steps = ''.join(step(f'n{number}', f'touch /c{number}/file', f'--mount=type=cache,target=/c{number}') for number in range(3))
    for methods, warns in (['GET', 'PUT'], [UNREADABLE, UNWRITABLE]), (['PUT'], [UNWRITABLE]):
        proxy.handle = lambda request, methods=methods: (
            request.method in methods and request.kind in ('manifests', 'tags')
            and error(429, 'TOOMANYREQUESTS', 'slow down', **{'Retry-After': '60'}))
        run = job(builder, builder.directory(steps), *cache.both, runs='n0 n1 n2', warns=warns)
        assert 'waits at most 18 s' in run.errors and not cache.tags(), run


@long
def test_late_answers_count_as_waiting(world):
    builder, proxy = Builder(world), start_proxy(world)
    cache, directory = RegistryCache(proxy.registry, host=proxy.host), builder.directory(step('app'))
    job(builder, directory, cache.write, runs='app')
    proxy.handle = lambda request: request.kind in ('tags', 'blobs') and time.sleep(12)
    job(builder, directory, cache.read, runs='app', warns=[UNREADABLE])


@long
def test_an_export_that_is_cut_short_is_completed_later(world):
    builder, proxy = Builder(world), start_proxy(world)
    cache, directory = RegistryCache(proxy.registry, host=proxy.host), builder.directory(STEPS, {'source': '1'})
    proxy.handle = lambda request: (
        request in proxy.seen('PUT', 'uploads')[2:3] and error(403, 'DENIED', 'over the quota'))
    job(builder, directory, cache.write, runs=ALL, warns=[UNWRITABLE])
    cache.check_format()
    proxy.handle = lambda request: None
    second = job(builder, directory, *cache.both, runs=None).image
    assert second['/seen'].data == second['/deps'].data + b'1'
    assert job(builder, directory, cache.read, runs='').image == second


@slow
def test_a_build_that_fails_exports_nothing(world):
    builder, caches, locked = Builder(world), both_kinds(world), world.registry(locked=True)
    flags = [cache.write for cache in caches]
    builder.fails(builder.directory(step('deps') + 'RUN exit 3\n'), *flags, says=['exit code 3'])
    builder.fails(builder.directory(step('deps')), *flags, '--push', '-t', f'{locked.host}/app', says=[locked.host])
    assert [cache.manifests() for cache in caches] == [[], []]


@slow
def test_a_damaged_segment_is_a_miss_until_the_next_export(world):
    builder = Builder(world)
    directory, other = builder.directory(step('app')), builder.directory(step('other'))
    for cache in both_kinds(world):
        job(builder, other, cache.write, runs='other')
        job(builder, directory, cache.write, runs='app')
        # From the second time on, an index names the segment.
        for damage in *BLOB_DAMAGES.values(), corrupt:
            damage(cache.records_of([*cache.segments().values()][-1]))
            repaired = job(builder, directory, *cache.both, runs='app', warns=[DAMAGED]).image
            assert job(builder, directory, cache.read, runs='').image == repaired
        job(builder, other, cache.read, runs='')


@long
def test_a_segment_counts_only_whole_and_under_its_own_tag(world):
    builder = Builder(world)
    directory = builder.directory(step('app'))
    for change in lambda text: text.replace(' s ', ' s 1', 1), lambda text: text.rpartition('\n blob ')[0]:
        cache = RegistryCache(world.registry())
        job(builder, directory, cache.write, runs='app')
        cache.rewrite(change)
        job(builder, directory, cache.read, runs='app', warns=[DAMAGED])


def check_damaged_layer(world, builder, cache, damage, source):
    """With the first source the push needs the layer; with another, a step does."""
    directory = builder.directory(CHAIN, {'source': '1'})
    job(builder, directory, cache.write, runs='app deps')
    damage(cache.layer_of('deps'))
    directory.write({'source': source})
    # The first registry has the image's layers, and so would need none.
    elsewhere = Builder(world)
    repaired = job(elsewhere, directory, *cache.both, runs='app deps', warns=[UNFETCHED]).image
    assert repaired['/seen'].data == repaired['/deps'].data + source.encode()
    assert job(builder, directory, cache.read, runs='').image == repaired


def test_a_corrupt_layer(world):
    check_damaged_layer(world, Builder(world), RegistryCache(world.registry()), corrupt, '2')


@long
def test_damaged_layers_of_every_kind(world):
    builder = Builder(world)
    for damage in BLOB_DAMAGES.values():
        for source in '12':
            for cache in both_kinds(world):
                check_damaged_layer(world, builder, cache, damage, source)
            shutil.rmtree(cache.name)


@long
def test_a_layer_that_is_built_again_with_the_same_digest_is_repaired(world):
    """docker-registry never replaces the bytes of a blob that it has, so there the layer is only lost."""
    builder = Builder(world)
    directory = builder.directory('FROM scratch\nCOPY source /\n', {'source': 'text'})
    for cache, damage in zip(both_kinds(world), (Path.unlink, corrupt), strict=True):
        flags = [*cache.both, '--build-arg=SOURCE_DATE_EPOCH=1', '--output=type=tar,dest=-']
        first = builder.with_empty_store().build(directory, *flags)
        [digest] = cache.layers()
        damage(cache.blob_path(digest))
        for warns in [UNFETCHED], []:
            check_run(run := builder.with_empty_store().build(directory, *flags), '', warns)
            assert run.data == first.data
        cache.check_format()


def test_a_damaged_index_of_a_directory(world):
    builder, cache = Builder(world), LocalCache(world.path('cache'))
    directory = builder.directory(step('app'))
    job(builder, directory, cache.write, runs='app')
    cache.index.write_text('{"manifests": [')
    job(builder, directory, *cache.both, runs='app', warns=[UNREADABLE])
    job(builder, directory, cache.read, runs='')


@long
def test_a_host_does_not_depend_on_layers_that_it_never_fetched(world):
    builder, cache = Builder(world), LocalCache(world.path('cache'))
    directory = builder.directory(CHAIN, {'source': '1'})
    job(builder, directory, *cache.both, runs='app deps', warns=[EMPTY])
    build(builder, directory, cache.read, runs='')
    shutil.rmtree(cache.name)
    directory.write({'source': '2'})
    found = build(builder, directory, runs=None).image
    assert found['/seen'].data == found['/deps'].data + b'2'


@long
def test_a_lost_layer_through_the_server(world):
    for cache in both_kinds(world):
        first, second, third = (Buildx(world, Server(world).create) for _ in range(3))
        directory = first.directory(CHAIN, {'source': '1'})
        build(first, directory, cache.write, runs='app deps')
        cache.layer_of('deps').unlink()
        repaired = build(second, directory, *cache.both, runs='app deps', warns=[UNFETCHED]).image
        assert build(third, directory, cache.read, runs='').image == repaired

"""Cache mounts in the remote cache, without a mesh."""

from support.cache_mount_world import RERUN
from support.docker_world import Builder
from support.registry_proxy import start_proxy
from support.remote_cache_world import (
    APPEND,
    BLOB_DAMAGES,
    MOUNT,
    UNFETCHED,
    LocalCache,
    RegistryCache,
    both_kinds,
    build,
    job,
    restored,
    seen,
    step,
)
from tiers import long, slow

MIB = 1 << 20


@long
def test_a_mount_goes_from_job_to_job_until_no_cache(world):
    builder = Builder(world)
    for cache in both_kinds(world):
        assert [seen(builder, source, *cache.both) for source in 'abc'] == ['a', 'ab', 'abc']
        cache.check_format()
        assert seen(builder, 'd', *cache.both, '--no-cache') == 'd'
        assert seen(builder, 'e', cache.read) == 'de'


def test_an_export_has_no_mount_unless_it_is_asked_for(world):
    builder, cache = Builder(world), RegistryCache(world.registry())
    directory = builder.directory(step('login', 'echo the-$(echo token) > /kept/settings', MOUNT) + step('app', 'true', MOUNT))
    job(builder, directory, f'{cache.write_min},mode=max', runs='app login')
    assert cache.layer_of('app') and not cache.holding(b'the-token')
    job(builder, directory, f'{cache.write_min},mounts=true', runs='app login')
    assert cache.holding(b'the-token')


def test_an_export_to_another_tag_uploads_only_what_it_added(world):
    builder, registry = Builder(world), world.registry()
    main, steps = RegistryCache(registry), step('large', 'head -c 3000000 /dev/urandom > /kept/large', MOUNT) + APPEND
    job(builder, builder.directory(steps, {'source': 'a'}), *main.both, runs='app large')
    before, topic = set(main.blob_paths()), RegistryCache(registry, tag='topic')
    job(builder, builder.directory(steps, {'source': 'b'}), main.read, topic.write, runs='app')
    assert sum(path.stat().st_size for path in set(main.blob_paths()) - before) < 100_000
    assert job(builder, builder.directory(steps, {'source': 'c'}), topic.read, runs='app').image['/seen'].data == b'abc'


@long
def test_mounts_that_stay_where_they_are(world):
    builder, cache = Builder(world), RegistryCache(world.registry())
    seen(builder, 'a', cache.write_min)
    assert seen(builder, 'b', cache.read, f'{cache.write_min},mode=max') == 'b'
    # A mount that the host had before may hold the files of any project.
    build(builder, builder.directory(APPEND, {'source': 'c'}), runs='app')
    assert build(builder, builder.directory(APPEND, {'source': 'd'}), cache.write, runs='app').image['/seen'].data == b'cd'
    assert seen(builder, 'e', *cache.both) == 'e'
    assert seen(builder, 'f', f'{cache.read},mounts=false') == 'f'
    assert seen(builder, 'g', cache.read, '--build-arg=BUILDKIT_CACHE_MOUNT_NS=other') == 'g'
    assert seen(builder, 'h', cache.read) == 'eh'


def test_projects_with_the_same_relative_cache_path_do_not_export_each_others_files(world):
    builder = Builder(world)
    first, second = (builder.directory(APPEND, {'source': source}) for source in 'ab')
    for directory in first, second:
        build(builder, directory, '--cache-to=type=local,dest=.cache,mounts=true', runs='app')
    assert seen(builder, 'c', LocalCache(first.path('.cache')).read) == 'ac'
    assert seen(builder, 'c', LocalCache(second.path('.cache')).read) == 'c'


@long
def test_a_cached_build_carries_mounts_to_a_new_destination(world):
    builder, (old, middle), new = Builder(world), both_kinds(world), LocalCache(world.path('new'))
    seen(builder, 'a', old.write)
    seen(builder, 'a', old.read, middle.write, runs='')
    seen(builder, 'a', middle.read, new.write, runs='')
    assert seen(builder, 'b', new.read) == 'ab'


@slow
def test_a_large_mount_is_restored_for_its_reader_and_uploaded_once(world):
    builder, proxy = Builder(world), start_proxy(world)
    cache = RegistryCache(proxy.registry, host=proxy.host)
    write = (f'cd /kept && head -c {16 * MIB} /dev/urandom > large && mkdir -m 2750 empty && echo text > file && ln file hard'
             ' && ln -s file soft && busybox chown 7:8 file && touch -d @1000 file')
    read = ("cd /kept && sha256sum large file > /facts && stat -c '%N %u:%g %a %h %Y' empty file hard soft >> /facts"
            ' && echo * > /names && rm -f old-* && touch old-$(cat /source)')
    directory = builder.directory(f'{step("deps", write, MOUNT)}COPY source /\n{step("app", read, MOUNT)}', {'source': '1'})

    def uploaded():
        return sum(len(request.body) for request in proxy.requests if request.kind == 'uploads')

    first = job(builder, directory, *cache.both, runs='app deps').image
    assert uploaded() > 16 * MIB
    proxy.requests.clear()
    job(builder, directory, *cache.both, runs='')
    assert sum(cache.blob_path(request.reference).stat().st_size for request in proxy.seen('GET', 'blobs')) < MIB
    for source in '23':
        directory.write({'source': source})
        run = job(builder, directory, *cache.both, runs='app')
        assert len(restored(run)) == 1 and run.image['/facts'] == first['/facts'], (run.image['/facts'], first['/facts'], run)
        assert run.image['/names'].data.decode() == f'empty file hard large old-{int(source) - 1} soft\n' and uploaded() < MIB


@long
def test_a_reader_never_gets_the_files_of_another_writer(world):
    """Two branches with different lock files take turns at one cache."""
    builder, cache = Builder(world), RegistryCache(world.registry())
    directory = builder.directory(f'COPY lock /\n{step("deps", "cp /lock /kept/", MOUNT)}COPY source /\n'
                                  + step('app', 'cp /kept/lock /seen', MOUNT), {'source': '1'})
    for lock in 'ab':
        directory.write({'lock': lock})
        job(builder, directory, cache.write, runs='app deps')
    for lock, runs in ('a', None), ('b', 'app'):
        directory.write({'lock': lock, 'source': '2'})
        assert job(builder, directory, cache.read, runs=runs).image['/seen'].data == lock.encode()


@long
def test_a_restored_mount_that_a_secret_reaches_is_not_exported(world):
    builder, cache = Builder(world), LocalCache(world.path('cache'))
    seen(builder, 'a', cache.write)
    directory = builder.directory(step('login', 'cat /run/secrets/token >> /kept/log', f'{MOUNT} --mount=type=secret,id=token'))
    run = job(builder, directory, *cache.both, '--secret=id=token,env=TOKEN', env={'TOKEN': 'the-value'}, runs='login')
    assert restored(run) and not cache.holding(b'the-value'), run
    assert seen(builder, 'b', cache.read) == 'ab'


@long
def test_a_damaged_mount_is_written_again(world):
    builder = Builder(world)
    steps = (step('deps', 'echo $((6 * 7))-kept > /kept/file', MOUNT) + 'COPY source /\n'
             + step('app', 'grep -q ^42 /kept/file', MOUNT))
    for cache, damage in zip(both_kinds(world), BLOB_DAMAGES.values(), strict=True):
        directory = builder.directory(steps, {'source': '1'})
        job(builder, directory, cache.write, runs='app deps')
        [path] = cache.holding(b'42-kept')
        damage(path)
        directory.write({'source': '2'})
        assert RERUN in (run := job(builder, directory, *cache.both, runs=None, warns=[UNFETCHED])).errors, run
        directory.write({'source': '3'})
        assert restored(run := job(builder, directory, cache.read, runs='app')), run

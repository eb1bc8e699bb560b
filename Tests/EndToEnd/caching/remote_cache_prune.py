"""`weft cache prune`, and the remote cache in a repo that `weft cleanup` looks after."""
import concurrent.futures
import json
import threading

from images import HandMade, entry, tar
from support.buildx_world import log_in
from support.docker_world import Builder, WebServer
from support.registry_proxy import error, start_proxy
from support.remote_cache_world import ALL, KIB, STEPS, RegistryCache, both_kinds, job, prune, run_prune, step
from support.repo_cleanup_world import Shop, items
from tiers import long, slow
from world import RUN_SECONDS_MAX


@long
def test_by_age(world):
    builder = Builder(world)
    used, unused = builder.directory(STEPS), builder.directory(step('deps') + step('unused'))
    for cache in both_kinds(world):
        used.write({'source': '1'})
        job(builder, used, *cache.both, runs=ALL)
        job(builder, unused, *cache.both, runs='unused')
        cache.age(days=8)
        # A hit of the last step counts as a use of the steps that it depends on.
        job(builder, used, *cache.both, runs='')
        # That export superseded the first one, which a directory has dropped already.
        assert prune(world, cache, '--older-than=9d')['deletedEntries'] == isinstance(cache, RegistryCache)
        before = cache.manifests()
        assert len(before) == 2
        planned = prune(world, cache, '--older-than=7d', '--dry-run')
        assert planned['dryRun'] and cache.manifests() == before
        assert prune(world, cache, '--older-than=7d') == {**planned, 'dryRun': False}
        kept = len(cache.manifests())
        assert (planned['keptEntries'], planned['deletedEntries']) == (kept, len(before) - kept), planned
        used.write({'source': '2'})
        job(builder, used, cache.read, runs='app')
        job(builder, unused, cache.read, runs='unused')


@slow
def test_a_budget_keeps_the_most_recently_used(world):
    builder = Builder(world)
    data = [world.random.randbytes(100 * KIB) for _ in range(3)]
    directories = [builder.directory('FROM scratch\nCOPY data /\n', {'data': each}) for each in data]
    for cache in both_kinds(world):
        for number in 0, 1, 2, 0:
            job(builder, directories[number], *cache.both, runs='')
            cache.age(days=1)
        expected = {*cache.holding(data[0]), *cache.holding(data[2])}
        report = prune(world, cache, '--budget=250KiB')
        assert 200 * KIB < report['keptBytes'] <= 250 * KIB and 100 * KIB < report['deletedBytes'] < 150 * KIB, report
        assert {cache.blob_path(digest) for digest in cache.layers()} == expected
        cache.check_format()
    # A registry frees blobs by itself; a directory does not.
    assert not cache.holding(data[1])


@slow
def test_only_entries_are_deleted_and_only_when_asked(world):
    builder, cache = Builder(world), RegistryCache(world.registry(locked=True))
    for tag in 'main', 'weft-cache-notes':
        HandMade([tar([entry(tag)])]).push(cache.registry, 'cache', tag)
    foreign, login = cache.registry.digests('cache'), f'--docker-config={world.path("login")}'
    log_in(world.path('login'), cache.registry)
    job(builder, builder.directory(step('app', 'touch /kept/file', '--mount=type=cache,target=/kept')), cache.write,
        env={'DOCKER_CONFIG': world.path('login')}, runs='app')
    before = cache.tags()
    for flags, says in [([cache.place, login], '--older-than'), (['--budget=1KiB'], '--repo'),
                        ([cache.place, login, '--dir=.', '--budget=1KiB'], '--dir'),
                        ([cache.place, login, '--older-than=soon'], 'soon'), ([cache.place, login, '--budget=much'], 'much'),
                        ([cache.place, '--budget=1KiB'], cache.registry.host)]:
        run = run_prune(world, *flags)
        assert 0 < run.code < 128 and says in run.errors and cache.tags() == before, run
    cache.age(days=2)
    report = prune(world, cache, login, '--older-than=1d')
    assert report['deletedEntries'] and not report['keptEntries'] and cache.registry.digests('cache') == foreign, report


@slow
def test_a_refused_deletion_does_not_stop_the_others(world):
    builder, proxy = Builder(world), start_proxy(world)
    cache = RegistryCache(proxy.registry, host=proxy.host)
    for number in range(5):
        job(builder, builder.directory(step(f'n{number}')), cache.write, runs=None)
    proxy.handle = lambda request: (
        request.method == 'DELETE' and request.reference == proxy.seen('DELETE', 'manifests')[0].reference
        and error(412, 'PRECONDITION', 'the tag is configured as immutable'))
    run = run_prune(world, cache.place, '--json', '--budget=0B')
    report = json.loads(run.output)
    assert run.code == 1 and 'refused to delete 1 of' in run.errors and len(cache.manifests()) == 1, run
    assert (report['keptEntries'], report['deletedEntries']) == (1, 4), report


@long
def test_in_the_middle_of_a_build(world):
    """The entries go after the build has looked them up, and before it needs the layer of `tool`."""
    builder, web = Builder(world, flags=['--allow=network.host']), WebServer(world, {})
    steps = STEPS.replace('COPY source /\n', f'COPY source /\nRUN --network=host busybox wget -qO- {web.url}/prune\n')
    for cache in both_kinds(world):
        directory, reports = builder.directory(steps, {'source': '1'}), []
        web.pages['prune'] = b''
        job(builder, directory, cache.write, runs=ALL)
        cache.age(days=2)
        web.pages['prune'] = lambda cache=cache, reports=reports: reports.append(prune(world, cache, '--older-than=1d')) or b''
        directory.write({'source': '2'})
        run, found = builder.with_empty_store().attempt(directory, *cache.both)
        assert found and found['/seen'].data == found['/deps'].data + b'2' and reports[0]['deletedEntries'], (reports, run)
        cache.check_format()
        assert job(builder, directory, cache.read, runs='').image == found


@long
def test_all_the_time_beside_builds(world):
    builder = Builder(world)
    directory = builder.directory(STEPS, {'source': '0'})

    def prune_until(cache, is_over):
        deleted = 0
        while not is_over.wait(world.random.uniform(0, 0.5)):
            deleted += prune(world, cache, '--budget=1KiB')['deletedEntries']
        return deleted

    for cache in both_kinds(world):
        job(builder, directory, cache.write, runs=ALL)
        is_over = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pruning = pool.submit(prune_until, cache, is_over)
            try:
                for source in '112233':
                    directory.write({'source': source})
                    run, found = builder.with_empty_store().attempt(directory, *cache.both)
                    assert found and found['/seen'].data == found['/deps'].data + source.encode(), run
            finally:
                is_over.set()
            assert pruning.result(RUN_SECONDS_MAX)
        last = job(builder, directory, *cache.both, runs=None).image
        cache.check_format()
        assert job(builder, directory, cache.read, runs='').image == last


def test_cleanup_and_purge_pass_over_the_cache(world):
    proxy = start_proxy(world)
    shop, cache = Shop(world, registry=proxy.registry, host=proxy.host), RegistryCache(proxy.registry, 'shop', host=proxy.host)
    kept = shop.release(cache.write)
    dropped = shop.release(cache.write, branch='draft', pushes=False)
    shop.git('checkout', '-q', 'main')
    before = cache.tagged()
    proxy.requests.clear()
    report = shop.cleanup()
    assert kept in items(report, 'kept') and dropped in items(report, 'deleted'), report
    purge = world.weft(shop.project, 'purge', f'--repo={shop.repo}')
    assert before and cache.tagged() == before and not shop.stages()
    assert 'weft-cache-' not in f'{report}{shop.run.all}{purge.all}{[request.reference for request in proxy.requests]}'

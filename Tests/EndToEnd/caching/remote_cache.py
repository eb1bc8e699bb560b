"""`--cache-from` and `--cache-to` without a mesh: which steps run on an empty host, and which bytes move."""
import json
import subprocess
import threading
from pathlib import Path

from images import HandMade, entry, tar
from support.buildx_world import Buildx, Server, log_in
from support.docker_world import SERIALS, Builder, WebServer, build_at_once
from support.registry_proxy import start_proxy
from support.remote_cache_world import (
    ALL,
    EMPTY,
    OCI_INDEX,
    STEPS,
    UNREADABLE,
    UNWRITABLE,
    LocalCache,
    RegistryCache,
    both_kinds,
    build,
    check_run,
    job,
    ran,
    step,
)
from tiers import long, quick, slow
from world import RUN_SECONDS_MAX, image, need, werf


def check_round_trip(new_host, cache):
    """`new_host` gives a builder with an empty store."""
    builder = new_host()
    directory = builder.directory(STEPS, {'source': '1'})
    first = build(builder, directory, *cache.both, runs=ALL, warns=[EMPTY]).image
    cache.check_format()
    directory.write({'source': '2'})
    second = build(new_host(), directory, *cache.both, runs='app').image
    assert second['/seen'].data == first['/deps'].data + b'2' and second['/tool'] == first['/tool']
    builder = new_host()
    for source, expected in ('2', second), ('1', first):
        directory.write({'source': source})
        run = build(builder, directory, cache.read, runs='')
        assert run.image == expected and EMPTY not in run.all, run


@quick
def test_a_registry(world):
    cache = RegistryCache(world.registry())
    check_round_trip(Builder(world).with_empty_store, cache)
    assert cache.registry.tags('cache') == cache.tags()


def test_a_directory(world):
    cache = LocalCache(world.path('new/cache'))
    check_round_trip(Builder(world).with_empty_store, cache)
    assert json.loads(Path(cache.name, 'oci-layout').read_text()) == {'imageLayoutVersion': '1.0.0'}


@slow
def test_min_has_only_the_steps_of_the_image(world):
    builder, steps = Builder(world), STEPS.replace(step('tool'), step('tool', 'echo $((6 * 7))-waste > /waste'))
    for cache in both_kinds(world):
        directory = builder.directory(steps, {'source': '1'})
        first = job(builder, directory, cache.write_min, runs=ALL).image
        assert cache.layer_of('deps') and not cache.holding(b'42-waste')
        assert job(builder, directory, cache.read, runs='').image == first
        directory.write({'source': '2'})
        job(builder, directory, *cache.both, runs='app tool')
        assert cache.holding(b'42-waste')


@long
def test_tags_separate_caches_and_flags_repeat(world):
    builder = Builder(world)
    main, branch = (RegistryCache(builder.registry, tag=tag) for tag in ('main', 'branch'))
    one, two = (LocalCache(world.path('cache'), tag) for tag in ('one', 'two'))
    directory = builder.directory(STEPS, {'source': '1'})
    first = build(builder, directory, runs=ALL).image
    # Steps that the host had before are exported too.
    build(builder, directory, f'--cache-to={main.name}', f'{one.write},compression=zstd,ignore-error=true', runs='')
    job(builder, directory, branch.read, *two.both, runs=ALL, warns=[EMPTY])
    assert job(builder, directory, branch.read, f'--cache-from={main.name}', runs='').image == first
    # So are steps that came from another cache.
    assert job(builder, directory, one.read, branch.write, runs='').image == first
    directory.write({'source': '2'})
    assert job(builder, directory, branch.read, runs='app').image['/tool'] == first['/tool']


def test_a_layer_moves_only_when_it_is_needed(world):
    builder = Builder(world)
    proxy = start_proxy(world, registry=builder.registry)
    cache, builder.base = RegistryCache(builder.registry, host=proxy.host), f'{proxy.host}/base:1'
    steps = f'FROM BASE AS tools\n{step("waste")}{step("tool")}FROM BASE\nCOPY --from=tools /tool /\nCOPY source /\n{step("app")}'
    directory = builder.directory(steps, {'source': '1'})

    def layers(repository):
        return [layer['digest'] for layer in builder.registry.manifest(repository, '1')[0]['layers']]

    def push(repository, runs):
        """The layers that were downloaded, and those that were uploaded."""
        proxy.requests.clear()
        run = builder.with_empty_store().build(directory, *cache.both, '--push', '-t', f'{proxy.host}/{repository}:1')
        check_run(run, runs)
        known = {*cache.layers(), *layers(repository)}
        return (sorted(request.reference for request in proxy.seen('GET', 'blobs') if request.reference in known),
                {digest for request in proxy.requests for digest in request.query.get('digest', [])} & known)

    assert push('app', 'app tool waste')[1] >= set(layers('app')[1:])
    first = layers('app')
    for repository in 'app', 'other':
        assert push(repository, '') == ([], set()) and layers(repository) == first, proxy.requests
        assert [request.repository for request in proxy.seen('PUT', 'manifests')] in ([], [repository]), proxy.requests
    directory.write({'source': '2'})
    assert push('app', 'app') == (sorted(first[:2]), set(layers('app')[2:])), proxy.requests


@slow
def test_a_stage_with_the_same_output_keeps_later_steps_cached(world):
    """As with cargo-chef: every edit runs the planner, and only a new recipe builds the dependencies."""
    builder = Builder(world)
    steps = (f'FROM BASE AS planner\nCOPY source /\n{step("plan", "head -n 1 /source > /recipe")}'
             f'FROM BASE\nCOPY --from=planner /recipe /\n{step("cook", "cp /recipe /cooked")}COPY source /\n{step("app")}')
    for cache in both_kinds(world):
        directory = builder.directory(steps)
        for recipe, code, runs in ('a', 1, 'app cook plan'), ('a', 2, 'app plan'), ('a', 2, ''), ('b', 2, 'app cook plan'):
            directory.write({'source': f'{recipe}\n{code}\n'})
            found = job(builder, directory, *cache.both, runs=runs).image
            assert (found['/cooked'].data.decode(), found['/source'].data.decode()) == (f'{recipe}\n', f'{recipe}\n{code}\n')


@slow
def test_writers_at_once_are_each_cached(world):
    """They meet in the last step, so each has its own result of the first, and all export at the same time."""
    builder, meeting = Builder(world, flags=['--allow=network.host']), threading.Barrier(3)
    web = WebServer(world, {'meet': lambda: b'%d' % meeting.wait(RUN_SECONDS_MAX)})
    last = step('app', f'cat /deps /source > /seen && busybox wget -qO /dev/null {web.url}/meet', '--network=host')
    directories = [builder.directory(f'{step("deps")}COPY source /\n{last}', {'source': source}) for source in '123']
    caches, writers = both_kinds(world), [builder.with_empty_store() for _ in directories]
    for writer in writers:
        writer.flags = [*builder.flags, *(cache.write for cache in caches)]
    built = build_at_once(list(zip(writers, directories, strict=True)))
    web.pages['meet'] = b''
    for directory, (run, expected) in zip(directories, built, strict=True):
        check_run(run, 'app deps')
        for cache in caches:
            assert job(builder, directory, cache.read, runs='').image == expected


@slow
def test_what_others_keep_at_the_tag_is_left_alone(world):
    builder = Builder(world)
    registry, directory, foreign = builder.registry, builder.directory(step('app')), HandMade([tar([entry('foreign')])])
    foreign.push(registry, 'cache', 'image')
    config = {**foreign.manifest['config'], 'mediaType': 'application/vnd.buildkit.cacheconfig.v0'}
    index = {'schemaVersion': 2, 'mediaType': OCI_INDEX, 'manifests': [*foreign.layers, config]}
    registry.push_manifest('cache', 'buildkit', json.dumps(index).encode(), OCI_INDEX)
    before = registry.digests('cache')
    for tag in before:
        for runs in 'app', '':
            job(builder, directory, *RegistryCache(registry, tag=tag).both, runs=runs)
    assert before.items() < registry.digests('cache').items()


@long
def test_no_cache_replaces_the_entries(world):
    builder = Builder(world)
    for cache in both_kinds(world):
        directory = builder.directory(STEPS, {'source': '1'})
        job(builder, directory, *cache.both, runs=ALL)
        second = job(builder, directory, *cache.both, '--no-cache', runs=ALL).image
        assert job(builder, directory, cache.read, runs='').image == second
        third = job(builder, directory, *cache.both, '--no-cache-filter=tools', runs='tool').image
        assert job(builder, directory, cache.read, runs='').image == third != second


def test_secrets_stay_out_and_an_agents_step_is_for_its_caller(world):
    builder, key, caches = Builder(world), world.path('key'), both_kinds(world)
    subprocess.run([need('ssh-keygen'), '-q', '-t', 'ed25519', '-N', '', '-f', key], check=True)
    directory = builder.directory(
        step('open', 'echo $((6 * 7))-open > /open-mount/file', '--mount=type=cache,target=/open-mount')
        + step('secret', 'cp /run/secrets/token /one/', '--mount=type=secret,id=token --mount=type=cache,target=/one')
        + step('variable', 'echo ${T:?} > /two/file', '--mount=type=secret,id=token,env=T --mount=type=cache,target=/two')
        + step('later', 'true', '--mount=type=cache,target=/one')
        + step('agent', 'echo $((6 * 7))-private > /three/file', '--mount=type=ssh --mount=type=cache,target=/three'))
    flags, token = ['--secret=id=token,env=TOKEN', f'--ssh=default={key}'], 'the-value-of-the-token'
    job(builder, directory, *flags, *(cache.write for cache in caches), env={'TOKEN': token},
        runs='agent later open secret variable')
    for cache in caches:
        assert cache.holding(b'42-open') and not cache.holding(token.encode()) and not cache.holding(b'42-private')
        job(builder, directory, *flags, cache.read, env={'TOKEN': 'another'}, runs='agent')


@slow
def test_weft_build(world):
    """Each build has a repo of its own, so only the remote cache can give it a layer."""
    builder = Builder(world)
    project = world.project({'werf.yaml': werf(image('app')), 'Dockerfile': builder.dockerfile(STEPS)})
    for cache in both_kinds(world):
        images = []
        for source, runs in ('1', ALL), ('1', ''), ('2', 'app'):
            project.write({'source': source})
            project.commit()
            name = f'shop-{next(SERIALS)}'
            run = world.build(project, f'--repo={builder.registry.host}/{name}', *cache.both, store=world.path(name))
            check_run(run, runs)
            images.append(builder.reader.from_registry(builder.registry, name, run.report['Images']['app']['DockerTag']))
        assert images[0] == images[1] and images[2]['/seen'].data == images[0]['/deps'].data + b'2'


def new_buildx(world, registry):
    return Buildx(world, Server(world).create, registry)


@slow
def test_buildx_with_a_directory(world):
    """The path is relative, so only the client can find it."""
    registry, cache, relative = world.registry(), LocalCache(world.path('cache')), LocalCache('../cache')
    buildx = new_buildx(world, registry)
    directory = buildx.directory(STEPS, {'source': '1'})
    first = build(buildx, directory, *relative.both, runs=ALL).image
    cache.check_format()
    directory.write({'source': '2'})
    second = build(new_buildx(world, registry), directory, *relative.both, runs='app').image
    assert second['/seen'].data == first['/deps'].data + b'2'
    cache.check_format()
    assert build(new_buildx(world, registry), directory, relative.read, runs='').image == second


@slow
def test_buildx_with_a_registry_uses_the_callers_login(world):
    registry, cache = world.registry(), RegistryCache(world.registry(locked=True))

    def new_member():
        buildx = new_buildx(world, registry)
        log_in(buildx.config, cache.registry)
        return buildx

    check_round_trip(new_member, cache)
    log_in(world.path('of-server'), cache.registry)
    server = Server(world, env={'DOCKER_CONFIG': world.path('of-server')})
    member, stranger = (Buildx(world, server.create, registry) for _ in range(2))
    log_in(member.config, cache.registry)
    build(member, member.directory(step('other')), *cache.both, runs='other')
    before = cache.registry.digests('cache')
    build(stranger, stranger.directory(STEPS, {'source': '1'}), *cache.both, runs=ALL, warns=[UNREADABLE, UNWRITABLE])
    assert cache.registry.digests('cache') == before


@long
def test_bake_with_linked_targets(world):
    registry, cache = world.registry(), RegistryCache(world.registry())
    targets = {'base': (step('deps'), None), 'two': (f'FROM BASE\nCOPY --from=parent /deps /\n{step("two")}', 'base'),
               'one': (f'FROM parent\nCOPY source /\n{step("one", "cat /deps /source > /seen")}', 'base')}
    flags, stamps = [f'--set=*.{flag.removeprefix("--")}' for flag in cache.both], set()
    for source, runs in ('1', {'deps', 'one', 'two'}), ('1', set()), ('2', {'one'}):
        buildx = new_buildx(world, registry)
        directory = buildx.bake_directory(targets)
        directory.write({'source': source})
        run = buildx.docker('buildx', 'bake', '--push', *flags, directory=directory)
        check_run(run, None)
        assert set(ran(run).split()) == runs, run
        stamps |= {buildx.read(name)['/deps'].data for name in targets}
        assert [stamp + source.encode() for stamp in stamps] == [buildx.read('one')['/seen'].data]

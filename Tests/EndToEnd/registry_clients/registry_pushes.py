"""Pushes to registries that are strict, slow to agree, immutable or away: a docker-registry behind a proxy that imitates each."""
import collections
import email.utils
import glob
import json
import os
import re
import signal
import threading
import time

from images import HandMade, entry, files, push_shell, sha256, tar
from mesh_ledger import with_ledger
from mesh_world import NET, within
from support.registry_proxy import RegistryProxy, error, respond, start_proxy
from support.strict_registries import ECR_IMMUTABLE, OCI_MANIFEST, immutable, is_put, is_tag_put, oci_only
from tiers import long, quick
from two_builds import assert_once
from world import RUN_SECONDS_MAX, busybox, finish, image, werf

STAGE_TAG = re.compile(r'[0-9a-f]{56}-\d{13}')
COPY = 'FROM scratch\nCOPY word /word\n'
HARBOR_IMMUTABLE = error(412, 'PRECONDITION', 'the tag is configured as immutable')


def shop(world, dockerfile=COPY, **more):
    return world.project({'Dockerfile': dockerfile, 'word': 'first\n', 'werf.yaml': werf(image('app', **more))})


def edit(project, word):
    project.write({'word': word})
    project.commit()


def app(run):
    return run.report['Images']['app']


def strict(request):
    """Quay compares history and layers; ECR wants a layer."""
    if not is_put(request):
        return None
    manifest = json.loads(request.body)
    if not manifest['layers']:
        return error(400, 'MANIFEST_INVALID', 'manifest invalid', 'an image needs a layer')
    history = json.loads(request.registry.blob(request.repository, manifest['config']['digest'])).get('history', [])
    if sum(not line.get('empty_layer') for line in history) != len(manifest['layers']):
        return error(400, 'MANIFEST_INVALID', 'manifest invalid', {'message': 'history and layers differ'})
    return None


def assert_in_registry(registry, repository, reported):
    assert registry.manifest(repository, reported['DockerTag'])[1] == reported['DockerImageDigest'], reported
    assert registry.manifest(repository, reported['DockerTag'])[0]['config']['digest'] == reported['DockerImageID'], reported


def assert_nothing_rejected(registry, repository='shop'):
    assert not [tag for tag in registry.tags(repository) if tag.endswith('-rejected')], registry.tags(repository)


def the_warning(run):
    """A build repeats its warnings at the end."""
    warnings = {line for line in run.errors.splitlines() if line.startswith('WARNING')}
    assert len(warnings) == 1, run
    return warnings.pop()


def read_until(process, text):
    """Standard error up to the line with `text`. Unbuffered, so that `finish` gets the rest."""
    watchdog = threading.Timer(RUN_SECONDS_MAX, process.kill)
    watchdog.start()
    seen = b''
    try:
        while text.encode() not in seen:
            more = os.read(process.stderr.fileno(), 4096)
            assert more, f'{text!r} is not said: {seen.decode()} {finish(process)}'
            seen += more
    finally:
        watchdog.cancel()
    return seen.decode()


@quick
def test_history_agrees_with_layers_on_any_base_and_in_service_images(world):
    proxy = start_proxy(world, strict)
    dockerfiles, images = {'word': 'first\n'}, []
    for entries in (0, 1, 3):
        base = HandMade([tar([entry('a')]), tar([entry('b')])])
        if entries:
            base.config['history'] = [{'created_by': f'step {number}'} for number in range(entries)]
        name = base.push(proxy.registry, 'base', str(entries))
        for kind, lines in (('copy', 'COPY word /word\n'), ('env', 'ENV A=1\n'), ('bare', '')):
            dockerfiles[f'{kind}{entries}'] = f'FROM {name}\n{lines}'
            images.append(image(f'{kind}{entries}', dockerfile=f'{kind}{entries}'))
    project = world.project({**dockerfiles, 'werf.yaml': werf(*images)})
    world.build(project, f'--repo={proxy.host}/shop', '--add-custom-tag=%image%-1')
    tags = proxy.registry.tags('shop')
    for prefix in ('managed-image-', 'meta-', 'custom-tag-meta-'):
        assert sum(tag.startswith(prefix) for tag in tags) == len(images), (prefix, tags)


def test_no_manifest_is_without_layers(world):
    proxy = start_proxy(world, strict)
    registry = proxy.registry
    project = world.project({
        'Dockerfile': 'FROM scratch\nENV A=1\nENV B=2\nCOPY word /word\n', 'Bare': 'FROM scratch\nENV C=3\n', 'word': 'first\n',
        'werf.yaml': werf(image('app', staged=True), image('bare', dockerfile='Bare'))})
    repo = f'--repo={proxy.host}/shop'
    first = world.build(project, repo, f'--cache-repo={proxy.host}/cache')
    assert 'cache repo' not in first.all, first
    # Another host builds on the stage that has only the placeholder.
    edit(project, 'second\n')
    second = world.build(project, repo, store=world.path('store-b'))
    assert [stage['Rebuilt'] for stage in app(second)['Stages']] == [False, False, True], app(second)
    for run in (first, second):
        config = registry.config('shop', app(run)['DockerTag'])
        assert len(config['rootfs']['diff_ids']) == 1 and list(files(registry, 'shop', app(run)['DockerTag'])) == ['word'], config
        assert [bool(line.get('empty_layer')) for line in config['history']] == [True, True, False], config
    # Local stages have no placeholder, and get it wherever they are copied to.
    local = {'store': world.path('store-local')}
    copied = world.build(project, f'--final-repo={proxy.host}/final', **local).report['Images']['bare']
    assert_in_registry(registry, 'final', copied)
    world.weft(project, 'export', 'bare', f'--tag={proxy.host}/exported:1', **local)
    assert 'C=3' in registry.config('exported', '1')['config']['Env'] and files(registry, 'exported', '1') == {}
    for reported in world.build(project, f'--repo={proxy.host}/adopted', **local).report['Images'].values():
        assert not reported['Rebuilt'], reported
        assert_in_registry(registry, 'adopted', reported)


def test_an_error_shows_the_detail(world):
    rejection = error(400, 'MANIFEST_INVALID', 'manifest invalid', {'message': 'the label team is required'})
    proxy = start_proxy(world, lambda request: rejection if is_put(request) else None)
    world.fails(shop(world), 'build', f'--repo={proxy.host}/shop', says=['MANIFEST_INVALID', 'the label team is required'])


@quick
def test_a_registry_that_takes_only_oci(world):
    """Whatever names a manifest names the one in the registry."""
    proxy = start_proxy(world, oci_only)
    registry = proxy.registry
    imports = [{'type': 'ImageDigest', 'targetBuildArg': 'DIGEST'}]
    project = world.project({
        'Dockerfile': f'FROM {push_shell(registry, busybox())}\nCOPY word /word\nENV A=1\n', 'word': 'first\n',
        'Top': 'FROM scratch\nARG DIGEST\nLABEL below=$DIGEST\nCOPY word /word\n',
        'werf.yaml': werf(image('app', staged=True),
                          image('top', dockerfile='Top', dependencies=[{'image': 'app', 'imports': imports}]))})
    repo = f'--repo={proxy.host}/shop'
    images = world.build(project, repo, '--add-custom-tag=%image%-1').report['Images']
    digests = registry.digests('shop')
    for name, reported in images.items():
        assert_in_registry(registry, 'shop', reported)
        assert digests[f'{name}-1'] == reported['DockerImageDigest'], digests
    assert registry.config('shop', 'top-1')['config']['Labels']['below'] == digests['app-1']
    assert_nothing_rejected(registry)
    paths = glob.glob(f'{world.store}/publications/**', recursive=True)
    records = ''.join(open(path, errors='replace').read() for path in paths if os.path.isfile(path))
    for tag, digest in digests.items():
        assert not STAGE_TAG.fullmatch(tag) or digest.removeprefix('sha256:') in records, (tag, records)
    assert 'rejected' not in records, records
    again = world.build(project, repo, store=world.path('store-b')).report['Images']
    assert [(found['Rebuilt'], found['DockerImageDigest']) for found in again.values()] == [
        (False, found['DockerImageDigest']) for found in images.values()], again


def test_copies_to_a_registry_that_takes_only_oci(world):
    proxy, plain = start_proxy(world, oci_only), world.registry()
    registry, project = proxy.registry, shop(world)
    repo = f'--repo={plain.host}/shop'
    final = app(world.build(
        project, repo, f'--final-repo={proxy.host}/final', f'--cache-repo={proxy.host}/cache', '--add-custom-tag=v1'))
    tag = final['DockerTag']
    assert plain.manifest('shop', tag)[0]['mediaType'] != OCI_MANIFEST
    assert_in_registry(registry, 'final', final)
    assert registry.digests('final') == {tag: final['DockerImageDigest'], 'v1': final['DockerImageDigest']}
    assert registry.tags('cache') == [tag]
    world.weft(project, 'export', repo, f'--tag={proxy.host}/exported:1')
    assert list(files(registry, 'exported', '1')) == ['word']
    adopted = app(world.build(project, f'--repo={proxy.host}/shop', f'--secondary-repo={plain.host}/shop'))
    assert (adopted['DockerTag'], adopted['Rebuilt']) == (tag, False), adopted
    assert_in_registry(registry, 'shop', adopted)
    # The registry is configured anew, and the deleted tag comes back in Docker's form.
    registry.delete_manifest('final', final['DockerImageDigest'])
    proxy.handle = lambda request: None
    for _ in range(2):
        back = app(world.build(project, repo, f'--final-repo={proxy.host}/final', '--add-custom-tag=v1'))
        assert registry.digests('final') == dict.fromkeys([tag, 'v1'], back['DockerImageDigest']), back
    assert back['DockerImageDigest'] != final['DockerImageDigest']


def test_a_record_in_dockers_form_does_not_block_a_registry_that_takes_only_oci(world):
    proxy = start_proxy(world, lambda request: respond(403) if is_tag_put(request) else None)
    project, repo = shop(world), f'--repo={proxy.host}/shop'
    world.fails(project, 'build', repo, says='HTTP 403')
    interrupted = proxy.seen('PUT', 'manifests')[-1].reference
    proxy.handle = oci_only
    assert_in_registry(proxy.registry, 'shop', app(world.build(project, repo)))
    assert interrupted + '-rejected' in proxy.registry.tags('shop')


def withheld(response, reads):
    """The first `reads` reads of a tag after its PUT get `response`."""
    left = collections.Counter()

    def handle(request):
        if is_tag_put(request):
            left[request.reference] = reads
        elif request.kind == 'manifests' and left[request.reference] > 0:
            left[request.reference] -= 1
            return response
        return None
    return handle


def test_a_tag_that_is_not_readable_at_once(world):
    proxy = start_proxy(world, withheld(error(404, 'MANIFEST_UNKNOWN', 'manifest unknown'), reads=3))
    reported = app(world.build(shop(world), f'--repo={proxy.host}/shop'))
    assert_in_registry(proxy.registry, 'shop', reported)
    statuses = [request.status for request in proxy.requests if request.reference == reported['DockerTag']]
    assert statuses == [404, 201, 404, 404, 404, 200], statuses


def test_a_manifest_that_is_held_back_until_it_is_scanned(world):
    proxy = start_proxy(world, withheld(error(412, 'PROJECTPOLICYVIOLATION', 'the scan is pending'), reads=3))
    run = world.build(shop(world), f'--repo={proxy.host}/shop')
    assert_in_registry(proxy.registry, 'shop', app(run))
    assert 'the scan is pending' in the_warning(run) and 'waiting up to 120 s' in the_warning(run), run


def test_immutable_service_tags_that_another_build_wrote_first(world):
    prefixes = ('managed-image-', 'meta-', 'custom-tag-meta-')
    proxy = start_proxy(world, immutable(HARBOR_IMMUTABLE, lambda request: request.reference.startswith(prefixes)))
    run = world.build(shop(world), f'--repo={proxy.host}/shop', '--add-custom-tag=v1')
    assert [request.status for request in proxy.seen('PUT', 'manifests')].count(412) == 3, proxy.requests
    assert 'cleanup' not in run.all, run


def test_an_immutable_stage_tag_with_other_bytes_is_a_lost_race(world):
    raced = {}

    def is_first(request):
        tag = request.reference
        return STAGE_TAG.fullmatch(tag) and raced.setdefault(request.repository, tag) == tag
    proxy = start_proxy(world, immutable(ECR_IMMUTABLE, is_first))
    project, repo = shop(world), f'--repo={proxy.host}/shop'
    reported = app(world.build(project, repo))
    assert reported['DockerTag'] != raced['shop'], reported
    assert_in_registry(proxy.registry, 'shop', reported)
    # A copy keeps its tag: the other build's copy is used.
    run = world.build(project, repo, f'--final-repo={proxy.host}/final', f'--cache-repo={proxy.host}/cache')
    assert app(run)['DockerTag'] == raced['final'] and app(run)['DockerImageDigest'] != reported['DockerImageDigest'], run
    assert_in_registry(proxy.registry, 'final', app(run))


def replacing_first_stage(change):
    """The first stage's tag gets `change` of its request in place of its manifest. Gives the handler, and a list with the tag."""
    tags = []

    def handle(request):
        if tags or not is_tag_put(request) or not STAGE_TAG.fullmatch(request.reference):
            return None
        tags.append(request.reference)
        response = request.forward()
        request.registry.push_manifest(request.repository, request.reference, change(request), request.headers['Content-Type'])
        return response
    return handle, tags


def test_a_stage_tag_that_a_host_without_the_lock_overwrote_is_a_lost_race(world):
    def other_build(request):
        manifest = json.loads(request.body)
        config = request.registry.blob(request.repository, manifest['config']['digest']) + b' '
        request.registry.push_blob(request.repository, config, sha256(config))
        manifest['config'] |= {'digest': sha256(config), 'size': len(config)}
        return json.dumps(manifest).encode()
    handle, tags = replacing_first_stage(other_build)
    proxy = start_proxy(world, handle)
    project, repo = shop(world), f'--repo={proxy.host}/shop'
    reported = app(world.build(project, repo))
    assert reported['DockerTag'] not in tags and len(tags) == 1, reported
    assert_in_registry(proxy.registry, 'shop', reported)
    later = world.build(project, repo, store=world.path('other-store'), home=world.path('other-home'))
    assert app(later)['DockerTag'] == reported['DockerTag']


def test_a_registry_that_rewrites_a_manifest_fails_the_build(world):
    proxy = start_proxy(world, replacing_first_stage(lambda request: request.body + b' ')[0])
    world.fails(shop(world), 'build', f'--repo={proxy.host}/shop', says=['instead of the pushed manifest', 'unchanged'])


def test_immutable_custom_tags(world):
    proxy = start_proxy(world, immutable(ECR_IMMUTABLE))
    registry, project = proxy.registry, shop(world)
    flags = [f'--repo={proxy.host}/shop', '--add-custom-tag=v1']
    export = ['export', flags[0], f'--tag={proxy.host}/exported:1']
    first = app(world.build(project, *flags))['DockerImageDigest']
    # Without its service tag the custom tag is put again, with the same manifest.
    registry.delete_manifest('shop', next(digest for tag, digest in registry.digests('shop').items() if tag.startswith('custom')))
    world.build(project, *flags)
    for _ in range(2):
        world.weft(project, *export)
    rejected = [request.reference for request in proxy.seen('PUT', 'manifests') if request.status == 400]
    assert rejected == ['v1', '1'], proxy.requests
    edit(project, 'second\n')
    second = app(world.build(project, flags[0]))['DockerImageDigest']
    world.fails(project, 'build', *flags, says=['v1', first, second, 'immutable'])
    world.fails(project, *export, says=[registry.manifest('exported', '1')[1], 'immutable'])
    assert registry.manifest('shop', 'v1')[1] == first
    # Where only the service tag is immutable, the custom tag moves.
    protect = proxy.handle
    proxy.handle = lambda request: None if request.reference == 'v1' else protect(request)
    assert 'names another stage' in world.build(project, *flags).all
    assert registry.manifest('shop', 'v1')[1] == second


def test_a_mesh_writes_its_ledger_tag_once(world):
    """The registry takes only OCI's form and overwrites no tag."""
    mesh = with_ledger(world, 'a', 'a')
    protect = immutable(ECR_IMMUTABLE)
    registry = mesh.registry()
    proxy = within(mesh.hub, lambda: RegistryProxy(registry, lambda request: oci_only(request) or protect(request), f'{NET}.1'))
    world.services.append(proxy)
    project = world.project({
        'Dockerfile': 'FROM scratch\nARG NAME\nCOPY word /$NAME\n', 'word': 'first\n',
        'werf.yaml': werf(*(image(name, args={'NAME': name}) for name in 'abcde'))})
    images = mesh.build(project, f'--repo={proxy.host}/shop', '--insecure-registry').report['Images']
    puts = [request.status for request in proxy.seen('PUT', 'manifests') if request.reference.startswith('weft-ledger-')]
    assert puts == [415, 201], puts
    rows = json.loads(mesh.weft('mesh', 'ledger', 'show', f'{proxy.host}/shop', '--json').output)
    assert {row['stage']: (row['state'], row['manifest']) for row in rows} == {
        found['DockerTag']: ('tagged', registry.manifest('shop', found['DockerTag'])[1]) for found in images.values()}, rows


def test_a_registry_clock_that_is_off_is_one_warning(world):
    def behind(request):
        response = request.forward()
        response.headers['Date'] = email.utils.formatdate(time.time() - 3600, usegmt=True)
        return response
    proxy = start_proxy(world, behind)
    run = world.build(shop(world, COPY + 'ENV A=1\n', staged=True), f'--repo={proxy.host}/shop')
    assert "clock is ahead of the registry's" in the_warning(run), run
    assert len(proxy.registry.stages('shop')) == 2


def test_a_registry_that_is_away_is_waited_for(world):
    is_away, was_away = threading.Event(), threading.Event()

    def handle(request):
        if is_tag_put(request) and not was_away.is_set():
            is_away.set()
            was_away.set()
        return respond(502) if is_away.is_set() else None
    proxy = start_proxy(world, handle)
    process = world.start(shop(world), 'build', f'--repo={proxy.host}/shop', '--publish-timeout=7m')
    read_until(process, 'is unavailable; retrying for up to 420 s (--publish-timeout)')
    is_away.clear()
    run = finish(process)
    assert run.code == 0 and 'is available again' in run.all, run
    assert_once(proxy.registry.tags('shop'))


def test_a_repo_that_was_used_before_is_waited_for_from_the_start(world):
    registry, project = world.registry(), shop(world)
    repo = f'--repo={registry.host}/shop'
    world.build(project, repo)
    edit(project, 'second\n')
    registry.stop()
    # To a store that never saw it, the address may be a typo.
    run = world.fails(project, 'build', repo, says='connection refused', store=world.path('store-b'))
    assert 'retrying' not in run.all, run
    stopped, waiting = (world.start(project, 'build', repo) for _ in range(2))
    for process in (stopped, waiting):
        read_until(process, f'{registry.host} is unavailable')
    stopped.send_signal(signal.SIGTERM)
    run = finish(stopped)
    assert run.code != 0 and 'Timed out' not in run.all, run
    registry.start()
    run = finish(waiting)
    assert run.code == 0 and len(registry.stages('shop')) == 2, run


@long
def test_a_registry_that_stays_away_fails_the_build_at_the_publish_timeout(world):
    proxy, project = start_proxy(world), shop(world)
    plain = f'--repo={world.registry().host}/shop'
    proxy.handle = lambda request: respond(503) if is_put(request) else None
    for command in (['build', f'--repo={proxy.host}/shop'], ['build', plain, f'--final-repo={proxy.host}/final'],
                    ['export', plain, f'--tag={proxy.host}/exported:1']):
        world.fails(project, *command, '--publish-timeout=6s', says=['is unavailable', 'Timed out after 6 s (--publish-timeout)'])


def test_a_layer_is_sent_once_when_a_gateway_gives_up_on_its_commit(world):
    """The registry has the layer only after weft has looked for it twice."""
    commits, looks = [], []

    def handle(request):
        if (request.method, request.kind) == ('PUT', 'uploads') and not request.body:
            commits.append(request)
            return respond(504)
        if commits and request.kind == 'blobs' and request.reference == commits[0].query['digest'][0]:
            looks.append(request)
            if len(looks) == 3:
                assert commits[0].forward().status == 201
        # The registry is moving the upload to its place.
        return respond(404) if (request.method, request.kind) == ('GET', 'uploads') else None
    proxy = start_proxy(world, handle)
    project = shop(world)
    edit(project, os.urandom(9 << 20))
    tag = app(world.build(project, f'--repo={proxy.host}/shop'))['DockerTag']
    assert [sha256(request.body) for request in proxy.seen('PATCH', 'uploads')] == [
        proxy.registry.manifest('shop', tag)[0]['layers'][0]['digest']]

"""How many requests a build of many images sends, and its service tags on registries that take only some manifests."""
import hashlib
import json
import threading

from support.registry_proxy import error, respond, start_proxy
from support.strict_registries import is_put, oci_only
from tiers import quick, slow
from world import image, werf

IMAGES = 12
SERVICE_PREFIXES = ('meta-', 'managed-image-')


def monorepo(world, count=IMAGES):
    return world.project({
        'Dockerfile': 'FROM scratch\nARG NAME\nCOPY word /$NAME\n', 'word': 'first\n',
        'werf.yaml': werf(*(image(f'app{number}', args={'NAME': f'app{number}'}) for number in range(count)))})


def assert_service_tags(registry, count):
    """Each is a whole image, with a manifest of its own."""
    digests = {tag: digest for tag, digest in registry.digests('shop').items() if tag.startswith(SERVICE_PREFIXES)}
    assert len(set(digests.values())) == len(digests) == count, digests
    for tag in digests:
        assert registry.config('shop', tag)['config']['Labels']['werf'] == 'shop', tag


@quick
def test_requests_for_each_image(world):
    proxy = start_proxy(world)
    project, repo = monorepo(world), f'--repo={proxy.host}/shop'
    world.build(project, repo)
    # Once: a manifest by digest, and the layer and config of the service tags.
    sent = [request for request in proxy.requests if request.kind not in ('tags', None)]
    assert len(sent) == 10 * IMAGES + 6, sent
    # How many listings are shared depends on timing.
    assert sum('last' not in request.query for request in proxy.seen('GET', 'tags')) <= 2 * IMAGES + 2, proxy.requests
    assert_service_tags(proxy.registry, 2 * IMAGES)
    project.commit()
    proxy.requests.clear()
    world.build(project, repo)
    # The API check, two listings, a HEAD for the layer, and two requests for the config.
    assert len(proxy.requests) == IMAGES + 6, proxy.requests
    assert_service_tags(proxy.registry, 3 * IMAGES)


def paging(extra):
    """Lists in pages, with 2,500 more stages and the tags in `extra`."""
    stages = [hashlib.sha224(bytes(number)).hexdigest() + '-1577836800000' for number in range(2500)]

    def handle(request):
        if request.kind != 'tags':
            return None
        last, count = request.query.get('last', [''])[0], int(request.query['n'][0])
        tags = sorted(tag for tag in [*stages, *extra, *request.registry.tags('shop')] if tag > last)
        link = {'Link': f'<{request.path}?n={count}&last={tags[count - 1]}>; rel="next"'} if len(tags) > count else {}
        return respond(200, {'tags': tags[:count]}, **link)
    return handle


def test_a_large_repo_is_listed_twice_for_any_number_of_images(world):
    proxy = start_proxy(world, paging([]))
    world.build(monorepo(world), f'--repo={proxy.host}/shop')
    assert sum(request.query == {'n': ['1000']} for request in proxy.seen('GET', 'tags')) == 2, proxy.requests
    assert len(proxy.registry.stages('shop')) == IMAGES


def once_before(is_due, action, handle):
    pending = [action]

    def wrapped(request):
        if is_due(request) and pending:
            pending.pop()()
        return handle(request)
    return wrapped


def test_a_stage_that_another_host_adds_to_a_large_repo_is_seen(world):
    proxy, project = start_proxy(world), monorepo(world, count=1)
    theirs = []

    def publish():
        run = world.build(project, f'--repo={proxy.registry.host}/shop', store=world.path('other'), home=world.path('other-home'))
        theirs.append(run.report['Images']['app0']['DockerTag'])
    # Before this host looks for the stage, and between that and its own tag.
    for is_due, tag_count in (lambda request: request.kind == 'uploads', 1), (is_put, 2):
        project.write({'word': str(tag_count)})
        project.commit()
        proxy.handle = once_before(is_due, publish, paging([]))
        run = world.build(project, f'--repo={proxy.host}/shop')
        assert run.report['Images']['app0']['DockerTag'] == theirs[-1], run
        assert len(proxy.registry.stages('shop')[theirs[-1][:56]]) == tag_count


def test_a_ledger_that_takes_a_large_repo_during_the_build_is_seen(world):
    extra = []
    handle = once_before(lambda request: request.kind == 'uploads', lambda: extra.append('weft-ledger-1'), paging(extra))
    world.fails(monorepo(world, count=1), 'build', f'--repo={start_proxy(world, handle).host}/shop', says='belongs to a mesh')


def without_annotations(media):
    def handle(request):
        if is_put(request) and media in request.headers['Content-Type'] and 'annotations' in json.loads(request.body):
            return error(400, 'MANIFEST_INVALID', 'manifest invalid', 'unknown field annotations')
        return None
    return handle


def test_service_tags_where_annotations_or_dockers_form_are_rejected(world):
    proxy, project = start_proxy(world), monorepo(world, count=3)
    for number, handle in enumerate((oci_only, without_annotations('vnd.docker'), without_annotations('vnd.'))):
        proxy.handle = handle
        project.commit()
        run = world.build(project, f'--repo={proxy.host}/shop')
        assert 'WARNING' not in run.errors, run
        assert_service_tags(proxy.registry, 3 * (number + 2))


@slow
def test_service_tags_whose_config_the_registry_forgot(world):
    proxy, project = start_proxy(world), monorepo(world, count=3)
    repo = f'--repo={proxy.host}/shop'
    world.build(project, repo)
    lock, forgotten = threading.Lock(), []

    def handle(request):
        with lock:
            if is_put(request) and not forgotten:
                forgotten.append(json.loads(request.body)['config']['digest'])
                assert request.registry.request('DELETE', f'/v2/shop/blobs/{forgotten[0]}')[0] == 202
            return request.forward()
    proxy.handle = handle
    project.commit()
    world.build(project, repo)
    assert [request.query['digest'] for request in proxy.seen('PUT', 'uploads')].count(forgotten) == 2, proxy.requests
    assert_service_tags(proxy.registry, 9)


def test_a_service_tag_that_is_rejected_in_every_form_fails_the_build(world):
    rejection = error(400, 'MANIFEST_INVALID', 'no such tags here')
    proxy = start_proxy(world, lambda request: rejection if is_put(request) and request.reference.startswith('meta-') else None)
    world.fails(monorepo(world, count=3), 'build', f'--repo={proxy.host}/shop', says='no such tags here')

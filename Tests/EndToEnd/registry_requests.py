"""How many requests a build of many images sends, and its service tags on registries that take only some manifests."""
import json
import threading

from registry_proxy import error, start_proxy
from registry_pushes import is_put, oci_only
from tiers import quick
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

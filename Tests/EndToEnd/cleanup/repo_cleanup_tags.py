"""`weft cleanup` in a repo that others write to: moved, dangling and immutable tags, older werf's stages, and signatures."""
import os
import threading

from images import HandMade, entry, sha256, tar
from support.artifacts import descriptor, index_of, push_artifact, push_document, push_fallback, referrer_tag, sign
from support.registry_proxy import error, respond, start_proxy
from support.repo_cleanup_world import (
    Shop,
    abandoned,
    alias,
    built_tag,
    items,
    keep_list,
    last_of_each_branch,
    push_foreign,
    push_hotfix,
)
from tiers import long, quick, slow
from world import finish


def old_stage(registry, number, **config):
    """A stage of 2024 without labels. Returns its tag and image ID."""
    tag, made = f'{number:056}-1720000000000', HandMade([tar([entry('file')])], {'Env': [f'N={number}'], **config})
    made.push(registry, 'shop', tag)
    return tag, sha256(made.config_bytes)


@quick
def test_moved_tags_stay_with_their_images(world):
    shop = Shop(world, {'werf.yaml': last_of_each_branch()})
    registry = shop.registry
    first = built_tag(shop.build('--add-custom-tag=prod'))
    shop.release(*[f'--add-custom-tag={tag}' for tag in ('prod', 'fixed', 'unmoved', 'repushed')])
    last = shop.release()
    alias(registry, first, 'prod')
    push_hotfix(registry, 'shop', 'fixed')
    manifest, digest = registry.manifest('shop', 'repushed')
    assert push_document(registry, 'shop', manifest, 'repushed') != digest
    moved = {tag: registry.manifest('shop', tag)[1] for tag in ('prod', 'fixed')}
    assert set(items(shop.cleanup(), 'deleted', 'customTag')) == {'unmoved', 'repushed'}
    assert shop.cleanup()['deleted'] == []
    assert shop.stages() == {first, last} and moved.items() <= registry.digests('shop').items()

    # A build takes the tag back.
    shop.build('--add-custom-tag=prod')
    shop.cleanup()
    assert shop.stages() == {last}


def test_parents_by_image_id_and_the_keep_list(world):
    shop = Shop(world)
    final = f'--final-repo={shop.registry.host}/final'
    listed = abandoned(shop, final, '--add-custom-tag=v1')
    parent, image_id = old_stage(shop.registry, 1, Image='')
    child, _ = old_stage(shop.registry, 2, Image=image_id)
    old_stage(shop.registry, 3, Image=image_id)
    report = shop.cleanup(final, keep_list(world, child, 'v1', 'v2'))
    assert items(report, 'kept') == {child: 'keep list', parent: 'ancestor', listed: 'keep list'}, report
    assert 'keep list match no tag: v2\n' in shop.run.errors, shop.run


@slow
def test_dangling_and_unreadable_tags(world):
    shop = Shop(world)
    registry = shop.registry
    main = built_tag(shop.build())
    half_deleted, unused = abandoned(shop, '--add-custom-tag=draft'), abandoned(shop)
    push_foreign(registry, 'import-metadata-1')
    registry.lose_blob(registry.manifest('shop', 'import-metadata-1')[0]['config']['digest'])
    dangling = [*shop.tags('meta-'), 'managed-image-app', 'custom-tag-meta-draft', half_deleted]
    for digest in [registry.manifest('shop', tag)[1] for tag in dangling]:
        os.unlink(f'{registry.folder}/data/docker/registry/v2/repositories/shop/_manifests/revisions/sha256/{digest[7:]}/link')

    run = world.weft(shop.project, *shop.arguments())
    assert f'{main}: git policy' in run.output and f'Deleted {shop.repo}:{unused}' in run.output, run
    assert all(tag in run.errors for tag in dangling) and 'no manifest to delete' in run.errors, run
    world.weft(shop.project, 'purge', f'--repo={shop.repo}')
    assert set(registry.tags('shop')) == {*dangling, 'draft', 'cleanup'}


def test_foreign_manifests_that_no_build_could_read(world):
    proxy = start_proxy(world)
    shop = Shop(world, registry=proxy.registry, host=proxy.host)
    bundled, _ = abandoned(shop), abandoned(shop)
    documents = {'schema1': {'schemaVersion': 1, 'fsLayers': []},
                 'bundle': {**index_of(shop.registry, 'shop', [bundled]), 'mediaType': 'application/vnd.example.bundle+json'}}
    for tag in documents:
        push_foreign(shop.registry, tag)
    proxy.handle = lambda request: respond(200, documents[request.reference]) if request.reference in documents else None
    shop.cleanup()
    assert shop.stages() == {bundled}
    documents['bundle'] = {'login': 'required'}
    shop.refuses(says=['bundle', 'cannot be read'])


@slow
def test_many_immutable_tags(world):
    proxy = start_proxy(world)
    shop = Shop(world, registry=proxy.registry, host=proxy.host)
    abandoned(shop)
    releases = {old_stage(shop.registry, number)[0] for number in range(32)}
    digests = {shop.registry.manifest('shop', tag)[1] for tag in releases}
    signature = sign(shop.registry, 'shop', min(digests))
    denial = error(412, 'PRECONDITION', 'immutable')
    proxy.handle = lambda request: denial if request.method == 'DELETE' and request.reference in digests else None
    world.fails(shop.project, *shop.arguments(), says=['immutable', '33 of 35', '--keep-list'])
    assert shop.stages() == releases and descriptor(shop.registry, 'shop', signature) and not shop.tags('0-weft')
    shop.cleanup(keep_list(world, *releases))


class SignedShop(Shop):
    """One image stays and one goes. docker-registry has no referrers API, so with `has_api` the proxy serves it."""

    def __init__(self, world, has_api):
        self.proxy, self.has_api, self.referrers = start_proxy(world, self.serve), has_api, {}
        super().__init__(world, registry=self.proxy.registry, host=self.proxy.host)
        self.kept, self.gone = (self.registry.manifest('shop', tag)[1] for tag in (built_tag(self.build()), abandoned(self)))

    def serve(self, request):
        if request.kind == 'referrers' and self.has_api:
            return respond(200, index_of(self.registry, 'shop', self.referrers.get(request.reference, [])))
        return None

    def attach(self, subject, text, tag=None, names_subject=True):
        digest = push_artifact(self.registry, 'shop', text, tag, subject if names_subject else None)
        self.referrers.setdefault(subject, []).append(digest)
        if not self.has_api:
            push_fallback(self.registry, 'shop', subject, self.referrers[subject])
        return digest

    def present(self, digests):
        return [digest for digest in digests if descriptor(self.registry, 'shop', digest)]


def check_referrers(world, has_api):
    shop = SignedShop(world, has_api)
    registry, kept, gone = shop.registry, shop.kept, shop.gone
    sbom = shop.attach(gone, 'SBOM')
    going = [sbom, shop.attach(sbom, 'signature'), sign(registry, 'shop', sbom), sign(registry, 'shop', gone)]
    staying = [shop.attach(kept, 'SBOM'), sign(registry, 'shop', kept), sign(registry, 'shop', sha256(b'in another repo')),
               shop.attach(gone, 'audit', tag='audit'), shop.attach(gone, 'unrelated', names_subject=False),
               *[push_artifact(registry, 'shop', 'equal', referrer_tag(image, '.sbom')) for image in (kept, gone)]]
    planned = shop.cleanup('--dry-run')
    assert f'Would delete {shop.repo}@{sbom}' in shop.run.output and shop.present(going) == going, shop.run
    assert shop.cleanup()['deleted'] == planned['deleted']
    assert {'type': 'referrer', 'id': f'{shop.repo}@{sbom}'} in planned['deleted'], planned
    assert shop.present(going + staying) == staying
    assert shop.tags(referrer_tag(gone)) == [referrer_tag(gone, '.sbom')] and not shop.tags(referrer_tag(sbom))
    order = [request.reference for request in shop.proxy.seen('DELETE', 'manifests')]
    assert all(order.index(gone) < order.index(digest) for digest in going), order
    assert has_api or len(shop.proxy.seen('GET', 'referrers')) == 2, 'one request a run tells that there is no API'


def test_referrers_by_tags_go_after_their_image(world):
    check_referrers(world, has_api=False)


def test_referrers_of_the_api_go_after_their_image(world):
    check_referrers(world, has_api=True)


@long
def test_a_referrers_api_that_fails_stops_neither_build_nor_cleanup(world):
    shop = SignedShop(world, has_api=True)
    shop.proxy.handle = lambda request: error(500, 'UNKNOWN', 'no such route') if request.kind == 'referrers' else None
    signature = sign(shop.registry, 'shop', shop.kept)
    assert 'referrers were not copied' in shop.build(f'--final-repo={shop.proxy.host}/final').all
    assert descriptor(shop.registry, 'final', signature)
    shop.cleanup()
    assert 'no such route' in shop.run.errors and shop.present([shop.kept, shop.gone]) == [shop.kept], shop.run


def test_the_next_run_deletes_the_referrers_that_a_run_left(world):
    shop = SignedShop(world, has_api=True)
    referrers = [shop.attach(shop.gone, 'SBOM'), sign(shop.registry, 'shop', shop.gone)]
    started = threading.Event()

    def at_a_referrer(act):
        shop.proxy.handle = lambda request: (act() if request.method == 'DELETE' and request.reference in referrers
                                             else shop.serve(request))

    def kill():
        started.wait()
        process.kill()
        raise ConnectionError

    at_a_referrer(lambda: error(401, 'UNAUTHORIZED', 'the login has expired'))
    world.fails(shop.project, *shop.arguments(), says='incomplete')
    at_a_referrer(kill)
    process = world.start(shop.project, *shop.arguments('--parallel=false'))
    started.set()
    assert finish(process).code == -9 and shop.present([shop.gone, *referrers]) == referrers
    shop.proxy.handle = shop.serve
    shop.cleanup()
    assert shop.present(referrers) == [] and not shop.tags('0-weft')

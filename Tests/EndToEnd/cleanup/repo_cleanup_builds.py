"""`weft cleanup` beside builds, with either held at a chosen request, and `--meta-repo`."""

from images import HandMade, tar
from locks import Server
from mesh_ledger import with_ledger
from support.cleanup_races import BEFORE_DELETING, BEFORE_MARKS, PLATFORMS, Shop, image_tags
from tiers import long, quick, slow
from world import image, werf

MARKER = 'werf-meta-repo-marker-shop'


def keeps_pinned_stages(shop, *flags):
    old = shop.build_old(*flags)
    before = shop.tags()
    gate, cleanup = shop.hold_cleanup(BEFORE_MARKS)
    # Its meta- tags exist already, and name a commit that origin lacks.
    shop.build(*flags)
    gate.finish(cleanup)
    assert shop.stages() == old and before <= shop.tags(), shop.tags()
    assert not shop.run_tags(), shop.run_tags()
    shop.cleanup()
    assert not shop.stages(), 'the pin held for one run only'


def avoids_marked_stages(shop, *flags, is_built=False):
    old = shop.stages() if is_built else shop.build_old(*flags)
    gate, cleanup = shop.hold_cleanup(BEFORE_DELETING)
    built = image_tags(shop.build(*flags))
    assert old.isdisjoint(built.values()), built
    gate.finish(cleanup)
    assert old.isdisjoint(shop.stages()) and not shop.run_tags(), shop.tags()
    assert image_tags(shop.assert_whole(*flags)) == built


@quick
def test_a_cleanup_keeps_what_a_build_pinned(world):
    keeps_pinned_stages(Shop(world))


def test_a_build_does_not_wait_for_a_paused_cleanup_or_use_what_it_marked(world):
    avoids_marked_stages(Shop(world))


def test_a_build_makes_again_what_was_deleted_after_it_chose(world):
    shop = Shop(world)
    old = shop.build_old()
    shop.project.commit('The same files')
    gate, build = shop.hold(('PUT', '/manifests/meta-'), 'build', *shop.flags)
    shop.cleanup()
    assert not shop.stages()
    run = gate.finish(build)
    assert 'was deleted during the build' in run.all, run
    assert len(shop.stages()) == len(old) and old.isdisjoint(shop.stages()), shop.tags()
    assert not any(tag.endswith('-rejected') for tag in shop.tags()), shop.tags()
    shop.assert_whole()


def test_a_build_makes_again_what_was_marked_after_it_chose(world):
    shop = Shop(world, PLATFORMS)
    old = shop.build_old()
    shop.project.commit('The same files')
    build_gate, build = shop.hold(('PUT', '/manifests/meta-'), 'build', *shop.flags)
    cleanup_gate, cleanup = shop.hold_cleanup(BEFORE_DELETING)
    run = build_gate.finish(build)
    assert 'is being deleted by a cleanup' in run.all, run
    cleanup_gate.finish(cleanup)
    assert len(shop.stages()) == len(old) and old.isdisjoint(shop.stages()), shop.tags()
    shop.assert_whole()


def with_image_spec(world):
    """Returns a shop and the tag of an imageSpec stage that the next cleanup deletes. Its parent stays."""
    shop = Shop(world)
    shop.project.write({'Dockerfile': 'FROM scratch\nCOPY word /word\n', 'werf.yaml': werf(image('app'))})
    shop.project.commit()
    shop.project.git('push', '-q', 'origin', 'HEAD:refs/heads/main')
    shop.build()
    shop.project.write({'werf.yaml': werf(image('app', imageSpec={'author': 'shop'}))})
    shop.project.commit()
    return shop, image_tags(shop.build())['app']


def test_the_replacement_of_a_marked_stage_has_another_manifest(world):
    """An imageSpec stage inherits its time, so it has the same bytes each time. Registries delete by digest."""
    shop, old = with_image_spec(world)
    gate, cleanup = shop.hold_cleanup(BEFORE_DELETING)
    built = image_tags(shop.build())
    gate.finish(cleanup)
    assert old not in shop.stages() and built['app'] in shop.stages(), shop.tags()
    assert image_tags(shop.assert_whole()) == built


def test_a_build_does_not_end_with_a_marked_manifest_under_another_tag(world):
    shop, old = with_image_spec(world)
    HandMade([tar([])]).push(shop.registry, 'shop', f'{old}-rejected')
    build_gate, build = shop.hold(('PUT', f'/manifests/{old[:56]}-'), 'build', *shop.flags)
    cleanup_gate, cleanup = shop.hold_cleanup(BEFORE_DELETING)
    run = build_gate.finish(build)
    assert 'is being deleted by a cleanup' in run.all, run
    cleanup_gate.finish(cleanup)
    assert old not in shop.stages() and image_tags(shop.assert_whole())['app'] in shop.stages(), shop.tags()


def test_a_marked_stage_is_not_copied_back_from_a_secondary_repo(world):
    shop = Shop(world)
    shop.build_old(f'--cache-repo={shop.host}/copies')
    avoids_marked_stages(shop, f'--secondary-repo={shop.host}/copies', is_built=True)


def test_a_cleanup_that_begins_while_final_images_are_copied(world):
    shop = Shop(world)
    shop.build_old()
    final = f'--final-repo={shop.host}/final'
    gate, build = shop.hold(('PUT', '/final/manifests/'), 'build', *shop.flags, final)
    cleanup_gate, cleanup = shop.hold_cleanup(BEFORE_MARKS, final)
    gate.finish(build)
    cleanup_gate.finish(cleanup)
    assert set(image_tags(shop.assert_whole(final)).values()) == shop.tags('final')


def test_the_next_cleanup_on_a_host_removes_the_marks_of_a_killed_one(world):
    shop = Shop(world)
    old = shop.build_old()
    gate, cleanup = shop.hold_cleanup(BEFORE_DELETING)
    gate.kill(cleanup)
    assert shop.stages() == old and shop.run_tags()
    shop.project.git('push', '-q', 'origin', 'HEAD:refs/heads/main')
    left = shop.run_tags()
    world.weft(shop.project, *shop.cleanup_words(), **shop.host_of('other'))
    assert shop.run_tags() == left, 'another host cannot tell a killed cleanup from a paused one'
    shop.cleanup()
    assert not shop.run_tags(), shop.run_tags()
    shop.build()
    assert shop.stages() == old


def test_two_cleanups_keep_what_a_build_pinned(world):
    shop = Shop(world)
    older = shop.build_old()
    shop.change('newer\n')
    shop.build()
    newer = shop.stages() - older
    held = [shop.hold_cleanup(BEFORE_MARKS, host=host) for host in ('one', 'other')]
    shop.build()
    for gate, cleanup in held:
        gate.finish(cleanup)
    assert shop.stages() == newer and not shop.run_tags(), shop.tags()


def test_a_registry_that_deletes_nothing_leaves_no_stage_marked(world):
    shop = Shop(world)
    old = shop.build_old()
    shop.denied = lambda method, path: (405, False) if method == 'DELETE' else None
    world.fails(shop.project, *shop.cleanup_words(), says='405')
    tags = shop.tags()
    shop.build()
    assert shop.tags() == tags and shop.stages() == old, shop.tags()


@quick
def test_a_build_with_nothing_to_do_lists_twice_and_writes_nothing(world):
    shop = Shop(world)
    shop.build()
    shop.requests.clear()
    shop.build()
    asked = [(method, path.split('?')[0]) for method, path in shop.requests if path != '/v2/']
    assert asked == [('GET', '/v2/shop/tags/list')] * 2, asked


@long
def test_builds_with_a_lock_server(world):
    shop = Shop(world, f'--synchronization=http://{Server(world).address}')
    keeps_pinned_stages(shop)
    avoids_marked_stages(shop)


@long
def test_builds_with_the_ledger_of_a_mesh(world):
    mesh = with_ledger(world, names='a', voters='a')
    shop = Shop(world, *mesh.flags(), mesh=mesh)
    keeps_pinned_stages(shop)
    avoids_marked_stages(shop)


def service_tags(tags):
    return {tag for tag in tags if tag.startswith(('meta-', 'managed-image-', 'custom-tag-meta-')) or tag == 'cleanup'}


@slow
def test_a_meta_repo_holds_the_service_tags(world):
    shop = Shop(world)
    meta = f'--meta-repo={shop.host}/meta'
    world.build(shop.project, *shop.flags, '--add-custom-tag=%image%-v1', env={'WERF_META_REPO': f'{shop.host}/meta'})
    kept = shop.tags()
    assert kept == shop.stages() | {MARKER, 'app-v1', 'late-v1'}, kept
    assert shop.registry.config('shop', MARKER)['config']['Labels']['metarepoaddress'] == f'{shop.host}/meta'
    records = shop.tags('meta')
    assert records == service_tags(records) and {'managed-image-app', 'custom-tag-meta-app-v1'} < records, records
    shop.build_old(meta)

    before = shop.tags(), shop.tags('meta')
    shop.requests.clear()
    for flags in ([], [f'--meta-repo={shop.host}/shop'], [f'--meta-repo={shop.host}/other']):
        for words in (['build', *shop.flags], shop.cleanup_words(), ['purge', *shop.repo], ['managed-images', 'ls', *shop.repo]):
            world.fails(shop.project, *words, *flags, says=[MARKER, f'pass {meta}'])
    assert {method for method, _ in shop.requests} <= {'GET', 'HEAD'}, shop.requests
    shop.denied = lambda method, path: (404, False) if path.startswith('/v2/meta/') else None
    world.fails(shop.project, *shop.cleanup_words(meta), says='is empty or missing')
    shop.denied = None
    assert (shop.tags(), shop.tags('meta')) == before

    shop.cleanup(meta)
    assert shop.tags() == kept and shop.tags('meta') == records | {'cleanup'}, (shop.tags(), shop.tags('meta'))
    world.weft(shop.project, 'managed-images', 'add', 'extra', *shop.repo, meta)
    assert 'managed-image-extra' in shop.tags('meta') and shop.tags() == kept
    assert 'extra' in world.weft(shop.project, 'managed-images', 'ls', *shop.repo, meta).output.split()
    world.weft(shop.project, 'managed-images', 'rm', 'extra', *shop.repo, meta)
    assert 'managed-image-extra' not in shop.tags('meta')
    world.weft(shop.project, 'purge', *shop.repo, meta)
    assert (shop.tags(), shop.tags('meta')) == ({MARKER}, {'cleanup'})
    shop.cleanup(meta)


def test_a_marker_of_werf_stops_a_cleanup_and_a_build(world):
    shop = Shop(world)
    shop.build()
    kept = shop.stages()
    HandMade([tar([])], {'Labels': {'werf': 'shop', 'metarepoaddress': f'{shop.host}/meta'}}).push(shop.registry, 'shop', MARKER)
    shop.change('old\n')
    before = shop.tags()
    world.fails(shop.project, 'build', f'--repo={shop.host}/shop', says=f'pass --meta-repo={shop.host}/meta')
    world.fails(shop.project, *shop.cleanup_words(), says=MARKER)
    assert shop.tags() == before
    # The meta- tags of the first build are in the primary repo, and still count.
    shop.build(f'--meta-repo={shop.host}/meta')
    shop.cleanup(f'--meta-repo={shop.host}/meta')
    assert shop.stages() == kept, shop.tags()

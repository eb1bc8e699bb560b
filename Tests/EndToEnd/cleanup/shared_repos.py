"""`weft cleanup` and `weft purge` in a repo that several projects publish to."""
from support.repo_cleanup_world import Shop, abandoned, built_tag, check_whole, config, items, last_of_each_branch
from world import image

PLATFORMS = ['linux/amd64', 'linux/arm64']
CART = '--project-name=cart'


def test_another_projects_images_and_tags_stay(world):
    shop = Shop(world)
    registry, final = shop.registry, f'--final-repo={shop.registry.host}/final'
    cart = world.project({'Dockerfile': 'FROM scratch\nCOPY Dockerfile /\n',
                          'werf.yaml': config(image('cart', platform=PLATFORMS)).replace('shop', 'cart')}, folder='cart')
    theirs = built_tag(world.build(cart, f'--repo={shop.repo}', final, '--add-custom-tag=cart'), 'cart')
    # This image is only in the final repo, as that of a project with another --repo is.
    cart.write({'Dockerfile': 'FROM scratch\nCOPY werf.yaml /\n'})
    cart.commit()
    world.build(cart, f'--repo={registry.host}/elsewhere', final)
    before = registry.digests('shop'), registry.digests('final')

    main, old = built_tag(shop.build(final)), abandoned(shop, final)
    report = shop.cleanup(final)
    assert set(items(report, 'deleted')) == {old} and items(report, 'kept')[theirs] == 'other project', report
    assert before[0].items() <= registry.digests('shop').items() and main in shop.stages()
    assert 'other project ("cart")' in world.weft(shop.project, 'purge', f'--repo={shop.repo}', final).output
    after = registry.digests('shop')
    del after['cleanup']
    assert (after, registry.digests('final')) == before
    check_whole(registry, 'final')


def test_projects_of_one_git_repository_keep_what_each_other_uses(world):
    shop = Shop(world, {'werf.yaml': last_of_each_branch()})
    # cart reuses a stage that shop built, and that shop's policy no longer keeps.
    reused = built_tag(shop.build())
    shop.commit({'unrelated': ''})
    assert built_tag(shop.build(CART)) == reused
    own = shop.release()
    # The image of cart has the same name and a newer commit, and must not count as the last image of shop.
    theirs = shop.release(CART)
    shop.cleanup()
    assert shop.stages() == {reused, own, theirs}
    shop.cleanup(CART)
    assert shop.stages() == {reused, own, theirs}
    shop.cleanup()
    assert shop.stages() == {own, theirs}

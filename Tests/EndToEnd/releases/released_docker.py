"""A store in which a release ran `weft docker build` keeps its results, steps and cache mounts."""
from support.buildx_world import Buildx, Server
from support.released_world import DOCKER_RELEASES, assert_mounts_are_kept, for_each, pushed
from tiers import quick


@for_each(DOCKER_RELEASES)
@quick
def an_unchanged_build_pushes_the_same_digest_and_a_new_step_finds_the_cache_mounts(world, release):
    context, registry = release.project(world, 'docker.tar.gz', 'service'), world.registry()
    recorded = release.expected('docker')
    assert (found := pushed(world, context, registry)) == recorded, found
    assert_mounts_are_kept(world, context, registry, recorded)


@for_each(DOCKER_RELEASES)
def a_server_on_the_store_runs_no_step(world, release):
    context, recorded = release.project(world, 'docker.tar.gz', 'service'), release.expected('docker')
    buildx = Buildx(world, Server(world, store=world.store).create)
    assert buildx.image(context)['/stamp'].data.hex() == recorded['stamp']

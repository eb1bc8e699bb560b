"""A store in which a release ran `weft docker build` keeps its cache mounts, and the steps that had none."""
from support.buildx_world import Buildx, Server
from support.released_world import DOCKER_RELEASES, assert_mount_step_is_no_hit, assert_mounts_are_kept, for_each
from tiers import quick


@for_each(DOCKER_RELEASES)
@quick
def a_step_with_a_cache_mount_runs_again_and_a_new_step_finds_the_cache_mounts(world, release):
    context, registry = release.project(world, 'docker.tar.gz', 'service'), world.registry()
    recorded = release.expected('docker')
    assert_mount_step_is_no_hit(world, context)
    assert_mounts_are_kept(world, context, registry, recorded)


@for_each(DOCKER_RELEASES)
def a_server_on_the_store_finds_the_cache_mounts(world, release):
    context = release.project(world, 'docker.tar.gz', 'service')
    run, image = Buildx(world, Server(world, store=world.store).create).attempt(context)
    assert not image and all(text in run.all for text in ('CACHED', '/cache: warm', 'stamped')), run

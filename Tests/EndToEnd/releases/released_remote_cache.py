"""CI jobs with empty stores use the remote caches, the fingerprints and the `login` config of a release."""

from support import released_world as released
from support import scope_world
from support.oidc_world import GitLab
from support.recorded_builds import causes
from support.registry_proxy import error, start_proxy
from support.released_hosts import BUILD_FLAGS, CachingMesh
from support.released_world import CACHE_RELEASES, HOUR, FixtureRegistry, assert_mounts_are_kept, for_each, log_in, pushed
from support.remote_cache_world import LocalCache, RegistryCache


@for_each(CACHE_RELEASES)
def a_cache_in_a_registry_gives_steps_and_cache_mounts(world, release):
    context, registry = release.project(world, 'remote-cache.tar.gz', 'service'), FixtureRegistry(world)
    assert_mounts_are_kept(world, context, registry, release.expected('remote cache'), RegistryCache(registry).read)


@for_each(CACHE_RELEASES[:1])
def a_cache_of_format_1_needs_no_right_to_list_tags(world, release):
    context, registry = release.project(world, 'remote-cache.tar.gz', 'service'), FixtureRegistry(world)
    proxy = start_proxy(world, lambda request: request.kind == 'tags' and error(403, 'DENIED', 'no right to list'), registry)
    cache = RegistryCache(registry, host=proxy.host)
    assert_mounts_are_kept(world, context, registry, release.expected('remote cache'), cache.read)


@for_each(CACHE_RELEASES)
def a_cache_in_a_directory_gives_steps_and_cache_mounts(world, release):
    context, cache = release.project(world, 'remote-cache.tar.gz', 'service'), LocalCache(world.path('cache'))
    assert_mounts_are_kept(world, context, world.registry(), release.expected('remote cache'), cache.read)


@for_each(CACHE_RELEASES)
def jobs_log_in_use_the_signed_cache_and_learn_the_cause_of_a_miss(world, release):
    context, team = release.project(world, 'caching-mesh.tar.gz', 'service'), CachingMesh(world, HOUR)
    has_scopes = release in released.SCOPE_RELEASES
    # A release without scopes did not record which steps had a secret, so only jobs without a scope get them.
    team.start(scope=None if has_scopes else 'none')

    # The node's store has only fingerprints, so the steps and the mounts come from `cache.repo`.
    assert_mounts_are_kept(world, context, team.registry, release.expected('caching mesh'), *BUILD_FLAGS, env=team.job())

    project = released.ExistingProject(world.path('shop'))
    project.write({'src/edited': 'two\n'})
    run = team.build(project, '--build-arg=EDITED=two')
    assert sorted(causes(run).values()) == ['argument EDITED', 'file src/edited'], run

    team.node.stop()
    team.start()
    for claims, identity in (({}, 'main.acme.shop.20 of class release'),
                             (GitLab.MERGE_REQUEST, 'gitlab.acme.shop.20 of class default')):
        assert (run := log_in(world, team.job(**claims))).code == 0 and identity in run.errors, run
    assert (run := log_in(world, team.job(namespace_id='73'))).code == 1 and 'namespace_id' in run.errors, run
    other_scope = team.job(**scope_world.claims(scope_world.CART)) if has_scopes else team.job()
    scoped = pushed(world, context, team.registry, *BUILD_FLAGS, env=other_scope, store=world.path('scoped'))
    assert scoped['stamp'] != release.expected('caching mesh')['stamp'], scoped

"""CI jobs with empty stores use the remote caches, the fingerprints and the `login` config of a release."""
import os
import re
import shutil
from pathlib import Path
from unittest import mock

from mesh_world import Mesh
from nodes.mesh_login import log_in
from nodes.mesh_rebuilds import causes
from support import released_world as released
from support.oidc_world import GitLab, login_variables
from support.registry_proxy import error, start_proxy
from support.released_world import CACHE_RELEASES, HOUR, FixtureRegistry, for_each
from support.remote_cache_world import LocalCache, RegistryCache

from releases.released_docker import assert_mounts_are_kept, pushed

# In the stored config, this stands for the issuer, which has another port in each run.
ISSUER_URL = 'https://127.0.0.1:5443'


@for_each(CACHE_RELEASES)
def a_cache_in_a_registry_gives_steps_and_cache_mounts(world, release):
    context, registry = release.project(world, 'remote-cache.tar.gz', 'service'), FixtureRegistry(world)
    assert_mounts_are_kept(world, context, registry, release.expected('remote cache'), RegistryCache(registry).read)


@for_each(CACHE_RELEASES)
def a_cache_in_a_registry_needs_no_right_to_list_tags(world, release):
    context, registry = release.project(world, 'remote-cache.tar.gz', 'service'), FixtureRegistry(world)
    proxy = start_proxy(world, lambda request: request.kind == 'tags' and error(403, 'DENIED', 'no right to list'), registry)
    cache = RegistryCache(registry, host=proxy.host)
    assert_mounts_are_kept(world, context, registry, release.expected('remote cache'), cache.read)


@for_each(CACHE_RELEASES)
def a_cache_in_a_directory_gives_steps_and_cache_mounts(world, release):
    context, cache = release.project(world, 'remote-cache.tar.gz', 'service'), LocalCache(world.path('cache'))
    assert_mounts_are_kept(world, context, world.registry(), release.expected('remote cache'), cache.read)


class CachingMesh:
    """The node a with its cache's registry and its issuer, so many seconds after its certificate was issued."""

    REGISTRY_PORT = 5001
    BUILD_FLAGS = ('--require-mesh', '--insecure-registry')

    def __init__(self, world, seconds):
        self.world, self.mesh, self.now = world, Mesh(world, 'a', start=False), released.ISSUED + seconds
        self.node, self.clock = self.mesh['a'], released.clock_after_issue(world, seconds)
        self.mesh.tls = world.path('ca')
        self.registry = self.mesh.registry(port=self.REGISTRY_PORT)
        os.makedirs(world.path(FixtureRegistry.DATA), exist_ok=True)
        os.symlink(world.path(FixtureRegistry.DATA), f'{self.registry.folder}/data')
        # The issuer's certificates must be valid by the node's clock.
        with mock.patch.dict(os.environ, self.clock):
            self.gitlab = GitLab(self.mesh)

    def start(self, scope=None):
        """`scope` is added to the rule for protected branches."""
        shutil.copy(self.gitlab.authority, self.world.path('issuer.pem'))
        config = Path(self.world.path('running.yaml'))
        text = Path(self.world.path('node.yaml')).read_text().replace(ISSUER_URL, self.gitlab.url)
        config.write_text(re.sub('(?m)^( +)name: main$', rf'\g<0>\n\1scope: {scope}', text) if scope else text)
        self.node.launch(config, **self.clock)
        self.node.wait_up()

    def job(self, **claims):
        """The environment of a GitLab job."""
        with mock.patch.dict(os.environ, self.clock):
            variables = login_variables(self.mesh, 'a') | self.clock
        return self.gitlab.job(variables, iat=self.now, nbf=self.now, exp=self.now + HOUR, **claims)

    def build(self, project, *flags):
        return self.world.weft(project, 'docker', 'build', *self.BUILD_FLAGS, *flags, '.', env=self.job())


@for_each(CACHE_RELEASES)
def jobs_log_in_use_the_signed_cache_and_learn_the_cause_of_a_miss(world, release):
    context, team = release.project(world, 'caching-mesh.tar.gz', 'service'), CachingMesh(world, HOUR)
    # The release did not record which steps had a secret, so only jobs without a scope get them (Upgrading.md).
    team.start(scope='none')

    # The node's store has only fingerprints, so the steps and the mounts come from `cache.repo`.
    assert_mounts_are_kept(world, context, team.registry, release.expected('caching mesh'), *team.BUILD_FLAGS, env=team.job())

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
    scoped = pushed(world, context, team.registry, *team.BUILD_FLAGS, env=team.job(), store=world.path('scoped'))
    assert scoped['stamp'] != release.expected('caching mesh')['stamp'], scoped

"""The store of a node that a user ran with a release keeps its steps, its listed layer and its cache mounts."""
from support import released_world as released
from support.released_hosts import RootlessNode
from support.released_world import HOUR, SCOPE_RELEASES, assert_mounts_are_kept, for_each


@for_each(SCOPE_RELEASES)
def a_rootless_node_builds_on_its_stored_steps_and_cache_mounts(world, release):
    project, recorded = release.project(world, 'rootless.tar.gz'), release.expected('rootless')
    context, host = released.ExistingProject(world.path('service')), RootlessNode(world, HOUR)
    host.start()
    assert_mounts_are_kept(world, context, host.registry, recorded['image'], *host.flags, env=host.clock)
    assert len(host.node.titles(that='built')) == 2, host.node.titles(that='built')
    # The stored RUN of this image left a whiteout and an opaque directory.
    released.add_a_step(project)
    released.assert_one_step_was_added(recorded['export'], host.exported(project))

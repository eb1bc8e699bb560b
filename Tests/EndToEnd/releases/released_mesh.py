"""A mesh that a release has stopped starts with the present program, as when all its nodes are upgraded at once."""
import json

from mesh_world import built_by
from support import released_world as released
from support.released_hosts import BUILD_FLAGS, GovernedHosts
from support.released_world import HOUR, SCOPE_RELEASES, assert_mounts_are_kept, cut_to, for_each, pushed
from support.scope_world import CART, FIX, SHOP, Tenant


@for_each(SCOPE_RELEASES)
def an_upgraded_mesh_keeps_its_ledger_policy_records_and_scoped_caches(world, release):
    project, recorded = release.project(world, 'stopped-mesh.tar.gz'), release.expected('stopped mesh')
    context, hosts = released.ExistingProject(world.path('service')), GovernedHosts(world, HOUR)
    hosts.start_nodes()
    hosts.leave_work_to_b()
    released.assert_publications(hosts, recorded['publications'])
    assert cut_to(found := json.loads(hosts.answer('builds', '--json')), recorded['builds']) == recorded['builds'], found
    row = hosts.build(project).report['Images']['unstaged']
    assert (row['DockerTag'], row['Rebuilt']) == (recorded['tag'], False), row

    # No config has `login` or these classes, so only the stored policy lets the jobs in.
    assert (found := hosts.policy()) == recorded['policy'], found
    for tenant, name in (SHOP, 'ci'), (FIX, 'review'):
        assert f'of class {name}' in (run := released.log_in(world, hosts.job(tenant)['env'])).errors, run

    images = recorded['images']
    # A review gets a copy of its repository's mounts. Another repository gets neither the mounts nor the step that wrote them.
    for tenant in FIX, SHOP:
        assert_mounts_are_kept(world, context, hosts.images, images[tenant.project], *BUILD_FLAGS, **hosts.job(tenant))
    for tenant in SHOP, CART:
        released.assert_mount_step_is_no_hit(world, context, *BUILD_FLAGS, **hosts.job(tenant))
    stranger = pushed(world, context, hosts.images, *BUILD_FLAGS, **hosts.job(Tenant('blog', 22)))
    assert stranger['stamp'] not in {image['stamp'] for image in images.values()}, stranger

    released.add_a_step(project)
    run = hosts.build(project)
    assert {name: count for name, count in built_by(run).items() if count} == {'b': 1}, run
    released.assert_one_step_was_added(recorded['export'], hosts.exported(project))
    states = {row['stage']: row['state'] for rows in released.publications(hosts).values() for row in rows}
    assert states[run.report['Images']['unstaged']['DockerTag']] == 'tagged', states

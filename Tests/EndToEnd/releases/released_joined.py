"""A mesh that a release set up with `weft mesh init` and `weft mesh join` starts from its directories and works."""
import json

from mesh_world import built_by
from support import released_world as released
from support.released_hosts import START_SECONDS_MAX, JoinedHosts
from support.released_world import HOUR, LATER_RELEASES, for_each


@for_each(LATER_RELEASES, slow_for=['917a0f25', 'ba1adc50'])
def joined_nodes_keep_their_ledger_registry_steps_and_tokens(world, release):
    project, recorded = release.project(world, 'joined.tar.gz'), release.expected('joined')
    hosts = JoinedHosts(world, HOUR)
    hosts.start_nodes()
    hosts.leave_work_to_b()
    released.assert_publications(hosts, recorded['publications'])
    row = hosts.build(project).report['Images']['unstaged']
    assert (row['DockerTag'], row['Rebuilt']) == (recorded['tag'], False), row

    # Only b has the steps below.
    released.add_a_step(project)
    run = hosts.build(project)
    assert [name for name, count in built_by(run).items() if count] == ['b'], run
    released.assert_one_step_was_added(recorded['export'], hosts.exported(project))
    states = {row['stage']: row['state'] for rows in released.publications(hosts).values() for row in rows}
    assert states[run.report['Images']['unstaged']['DockerTag']] == 'tagged', states

    new = ['--name=new', '--dir', hosts.directory('new')]
    run = hosts.run('me', *recorded['used token'], *new)
    assert run.code == 1 and 'used up' in run.errors, run
    hosts.ok('me', *recorded['unused token'], *new)
    status = hosts.ok('me', 'mesh', 'status', '--json', '--mesh', hosts.directory('new') / 'mesh.yaml')
    assert [row['version'] for row in json.loads(status.output)] == [f'weft-{released.version(world)}'] * 2, status

    # With a clock in the past, Dispatch keeps no idle worker: each resumed task needs a new thread (ThreadRelay.swift).
    for node in hosts.network.nodes.values():
        assert node.stop(START_SECONDS_MAX) == 0, node.log[-2000:]

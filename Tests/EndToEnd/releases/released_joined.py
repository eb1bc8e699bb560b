"""A mesh that a release set up with `weft mesh init` and `weft mesh join` starts from its directories and works."""
import json
import os
from pathlib import Path

from mesh_world import Node, built_by
from nodes.mesh_join import Hosts
from services import wait_until
from support import released_world as released
from support.released_world import HOUR, LATER_RELEASES, for_each
from world import busybox, need

START_SECONDS_MAX = 60
# A Go program's clock can't be shifted, so etcd would refuse the node's certificate as expired. This one asks for none;
# the node still verifies etcd's.
ETCD = """#!/bin/bash
words=()
while (($#)); do
    case $1 in
    --trusted-ca-file) shift ;;
    --client-cert-auth) ;;
    *) words+=("$1") ;;
    esac
    shift
done
exec PROGRAM "${words[@]}"
"""


class JoinedHosts(Hosts):
    """The first node a, the node b and the client me, so many seconds after their certificates were issued."""

    def __init__(self, world, seconds):
        super().__init__(world)
        # Addresses follow from this order, and the certificates have them.
        self.addresses.update((host, self.network.plug(host)) for host in 'ab')
        self.registry = f'{self.addresses["a"]}:5080'
        self.client = f'--mesh={self.directory("me")}/mesh.yaml'
        etcd = Path(world.path('tools/etcd'))
        etcd.parent.mkdir()
        etcd.write_text(ETCD.replace('PROGRAM', need('etcd')))
        etcd.chmod(0o755)
        self.variables = {**released.clock_after_issue(world, seconds), 'PATH': f'{etcd.parent}:{os.environ["PATH"]}'}

    def start(self, host, *words, **options):
        return super().start(host, *words, **self.variables, **options)

    def start_nodes(self):
        for host in 'ab':
            node = self.network.nodes[host] = Node(self.network, host, self.addresses[host], {})
            node.launch(self.directory(host) / 'node.yaml', **self.variables)
            node.wait_up()
        self.wait_for_voters('a')

    def weft(self, *words):
        return self.run('me', *words, self.client)

    def states(self):
        run = self.weft('mesh', 'members', '--json')
        return {row['name']: row['state'] for row in json.loads(run.output)} if run.code == 0 else {}

    def leave_work_to_b(self):
        wait_until(lambda: self.states() == {'a': 'alive', 'b': 'alive'}, 'both nodes', START_SECONDS_MAX)
        run = self.ask('drain', 'a')
        assert run.code == 0, run

    def build(self, project):
        return self.world.build(project, 'unstaged', self.client, f'--repo={self.registry}/shop', env=self.variables)

    def exported(self, project):
        return released.exported(self.world, project, 'unstaged', self.client, f'--repo={self.registry}/shop', env=self.variables)


@for_each(LATER_RELEASES, slow_for=['917a0f25'])
def joined_nodes_keep_their_ledger_registry_steps_and_tokens(world, release):
    project, recorded = release.project(world, 'joined.tar.gz'), release.expected('joined')
    hosts = JoinedHosts(world, HOUR)
    hosts.start_nodes()
    hosts.leave_work_to_b()
    released.assert_publications(hosts, recorded['publications'])
    row = hosts.build(project).report['Images']['unstaged']
    assert (row['DockerTag'], row['Rebuilt']) == (recorded['tag'], False), row

    # Only b has the steps below. Its RUN wrote random bytes, so equal layers were not built again.
    with open(f'{project.folder}/Dockerfile.unstaged', 'a') as file:
        file.write('RUN --mount=source=busybox,target=/busybox ["/busybox", "cp", "random", "/seen"]\n')
    project.write({'busybox': busybox()})
    os.chmod(f'{project.folder}/busybox', 0o755)
    project.commit()
    run = hosts.build(project)
    assert [name for name, count in built_by(run).items() if count] == ['b'], run
    before, after = recorded['export'], hosts.exported(project)
    assert after['layers'][:-1] == before['layers'], after['layers']
    assert after['files'] == {**before['files'], 'seen': before['files']['data/random']}, after['files']
    states = {row['stage']: row['state'] for rows in released.publications(hosts).values() for row in rows}
    assert states[run.report['Images']['unstaged']['DockerTag']] == 'tagged', states

    new = ['--name=new', '--dir', hosts.directory('new')]
    run = hosts.run('me', *recorded['used token'], *new)
    assert run.code == 1 and 'used up' in run.errors, run
    hosts.ok('me', *recorded['unused token'], *new)
    status = hosts.ok('me', 'mesh', 'status', '--json', '--mesh', hosts.directory('new') / 'mesh.yaml')
    assert [(row['version'], row['protocolVersion']) for row in json.loads(status.output)] == [('weft-0.4.0', 12)] * 2, status

    # With a clock in the past, Dispatch keeps no idle worker: each resumed task needs a new thread (ThreadRelay.swift).
    for node in hosts.network.nodes.values():
        assert node.stop(START_SECONDS_MAX) == 0, node.log[-2000:]

"""Nodes that a release set up with `weft node --from-env` keep their identity, tokens, build records and cache mounts."""
import json
import os
import subprocess
from pathlib import Path

from nodes.dashboard import get
from nodes.node_environment import Containers
from support.released_world import DOCKER_RELEASES, HOUR, cut_to, for_each

from releases.released_docker import assert_mounts_are_kept
from releases.released_joined import JoinedHosts

# The generated configs have absolute paths, so the hosts' directories are always mounted here.
HOSTS = Path('/run/weft-test-hosts')


class PoolHosts(JoinedHosts, Containers):
    """The first node a, which runs no steps, and workers of a pool."""

    def __init__(self, world, seconds):
        for path in HOSTS, world.path('hosts'):
            os.makedirs(path, exist_ok=True)
        subprocess.run(['mount', '--bind', world.path('hosts'), HOSTS], check=True)
        super().__init__(world, seconds)
        self.first_config = Path(world.path('first.yaml'))
        self.first_config.write_text('capacity: {slots: 0, reserve: 1MiB}\n')
        self.build_flags = [f'--mesh={self.directory("a")}/mesh.yaml', '--require-mesh', '--insecure-registry']

    def directory(self, host):
        return HOSTS / host

    def start_first(self):
        self.up('a', environment=self.variables, INIT='true', EXTRA_CONFIG=self.first_config)

    def start_worker(self, host, pool):
        self.up(host, environment=self.variables, **pool)

    def answer(self, *words):
        run = self.ask(*words)
        assert run.code == 0, run
        return run.output

    def records(self):
        """The JSON of `weft mesh builds`, and of each build's stages and log."""
        builds = json.loads(self.answer('builds', '--json'))
        ids = [row['id'] for row in builds]
        return {'builds': builds, 'stages': [json.loads(self.answer('builds', build, '--json')) for build in ids],
                'logs': [[json.loads(line) for line in self.answer('logs', build, '--json').splitlines()] for build in ids]}

    def dashboard(self, host, token, records):
        """Route → the JSON that a node's dashboard answers to the token."""
        paths = ['/api/session', '/api/newest/9', *[f'/api/builds/{row["id"]}' for row in records['builds']]]
        answers = {path: get(self.network, host, path, token) for path in paths}
        assert {status for status, _ in answers.values()} == {200}, answers
        return {path: json.loads(body) for path, (_, body) in answers.items()}


@for_each(DOCKER_RELEASES, slow_for=['917a0f25'])
def nodes_of_a_pool_keep_their_setup_tokens_records_and_cache_mounts(world, release):
    context, recorded = release.project(world, 'pool.tar.gz', 'service'), release.expected('pool')
    # Within the hour after which an absent worker is forgotten.
    hosts = PoolHosts(world, HOUR // 2)
    # The first node is down, so only setup.json and the stored certificate can start b.
    hosts.start_worker('b', recorded['pool token'])
    hosts.start_first()
    hosts.wait_alive('b', 'b')
    hosts.wait_for_voters('a')

    records = recorded['records']
    assert cut_to(found := hosts.records(), records) == records, found
    for host in 'ab':
        found = hosts.dashboard(host, recorded['dashboard token'], records)
        assert cut_to(found, recorded['dashboard']) == recorded['dashboard'], found

    # The client's store is empty: b has the steps and the mounts.
    assert_mounts_are_kept(world, context, hosts.network.registry(), recorded['image'], *hosts.build_flags, env=hosts.variables)
    hosts.start_worker('c', recorded['pool token'])
    hosts.wait_alive('c', 'c')

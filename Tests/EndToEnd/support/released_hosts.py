"""Hosts that a release sets up for a fixture, and that tests start from it."""
import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from mesh_world import Mesh, Node
from services import wait_until
from world import need

from support import released_world as released
from support.dashboard_world import get
from support.docker_world import SERIALS
from support.joined_hosts import Hosts
from support.node_containers import Containers
from support.oidc_world import GitLab, login_variables
from support.released_world import HOUR, FixtureRegistry
from support.rootless_user import RootlessUser
from support.scope_world import claims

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
# The generated configs have absolute paths, so the hosts' directories are always mounted here.
HOSTS = Path('/run/weft-test-hosts')
# In a stored config, this stands for the issuer.
ISSUER_URL = 'https://127.0.0.1:5443'
# The port is fixed, because scopes and signed policies have the issuer's URL.
ISSUER_PORT = 5443
BUILD_FLAGS = ('--require-mesh', '--insecure-registry')


def mount_hosts(world):
    for path in HOSTS, world.path('hosts'):
        os.makedirs(path, exist_ok=True)
    subprocess.run(['mount', '--bind', world.path('hosts'), HOSTS], check=True)
    world.services.append(SimpleNamespace(stop=lambda: subprocess.run(['umount', '-l', HOSTS], check=True)))


class PastGitLab(GitLab):
    """Its certificates and tokens are valid so many seconds after ISSUED."""

    def __init__(self, mesh, seconds):
        self.mesh, self.now, self.clock = mesh, released.ISSUED + seconds, released.clock_after_issue(mesh.world, seconds)
        with mock.patch.dict(os.environ, self.clock):
            super().__init__(mesh, ISSUER_PORT)

    def job_of_a(self, **claims):
        """The environment of a job that logs in at the node a."""
        with mock.patch.dict(os.environ, self.clock):
            variables = login_variables(self.mesh, 'a') | self.clock
        return self.job(variables, iat=self.now, nbf=self.now, exp=self.now + HOUR, **claims)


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

    def answer(self, *words):
        run = self.ask(*words)
        assert run.code == 0, run
        return run.output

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


class PoolHosts(JoinedHosts, Containers):
    """The first node a, which runs no steps, and workers of a pool."""

    def __init__(self, world, seconds):
        mount_hosts(world)
        super().__init__(world, seconds)
        self.first_config = Path(world.path('first.yaml'))
        self.first_config.write_text('capacity: {slots: 0, reserve: 1MiB}\n')
        self.build_flags = [f'--mesh={self.directory("a")}/mesh.yaml', *BUILD_FLAGS]

    def directory(self, host):
        return HOSTS / host

    def start_first(self):
        self.up('a', environment=self.variables, INIT='true', EXTRA_CONFIG=self.first_config)

    def start_worker(self, host, pool):
        self.up(host, environment=self.variables, **pool)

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


class CachingMesh:
    """The node a with its cache's registry and its issuer, so many seconds after its certificate was issued."""

    REGISTRY_PORT = 5001

    def __init__(self, world, seconds):
        self.world, self.mesh = world, Mesh(world, 'a', start=False)
        self.node, self.clock = self.mesh['a'], released.clock_after_issue(world, seconds)
        self.mesh.tls = world.path('ca')
        self.registry = self.mesh.registry(port=self.REGISTRY_PORT)
        os.makedirs(world.path(FixtureRegistry.DATA), exist_ok=True)
        os.symlink(world.path(FixtureRegistry.DATA), f'{self.registry.folder}/data')
        self.gitlab = PastGitLab(self.mesh, seconds)
        self.job = self.gitlab.job_of_a

    def start(self, scope=None):
        """`scope` is added to the rule for protected branches."""
        shutil.copy(self.gitlab.authority, self.world.path('issuer.pem'))
        config = Path(self.world.path('running.yaml'))
        text = Path(self.world.path('node.yaml')).read_text().replace(ISSUER_URL, self.gitlab.url)
        config.write_text(re.sub('(?m)^( +)name: main$', rf'\g<0>\n\1scope: {scope}', text) if scope else text)
        self.node.launch(config, **self.clock)
        self.node.wait_up()

    def build(self, project, *flags):
        return self.world.weft(project, 'docker', 'build', *BUILD_FLAGS, *flags, '.', env=self.job())


class GovernedHosts(JoinedHosts):
    """Joined hosts whose policy lets the jobs of GitLab log in."""

    # The policy has this path.
    ISSUER_CA = HOSTS / 'issuer.pem'

    def __init__(self, world, seconds):
        mount_hosts(world)
        super().__init__(world, seconds)
        self.network.tls = self.directory('a') / 'ca'
        self.gitlab, self.images = PastGitLab(self.network, seconds), self.network.registry()
        shutil.copy(self.gitlab.authority, self.ISSUER_CA)

    def directory(self, host):
        return HOSTS / host

    def stop_nodes(self):
        for host in 'ba':
            assert (node := self.network[host]).stop(START_SECONDS_MAX) == 0, node.log[-2000:]

    def job(self, tenant):
        """The options of a run in a job that has an empty store."""
        return {'env': self.gitlab.job_of_a(**claims(tenant)), 'store': self.world.path(f'job-{next(SERIALS)}')}

    def policy(self):
        """The text of the policy, and its state on each node."""
        nodes = json.loads(self.answer('policy', '--json'))['nodes']
        return {'text': self.answer('policy', 'show'), 'states': {node['name']: node['state'] for node in nodes}}


class RootlessNode:
    """The only node of a mesh. A user with subordinate IDs runs it, and has all its files in the directory `account-home`."""

    HOME = 'account-home'

    def __init__(self, world, seconds):
        need('newuidmap')
        self.world, self.mesh, self.home = world, Mesh(world, 'a', start=False), Path(world.path(self.HOME))
        self.node, self.clock, self.registry = self.mesh['a'], released.clock_after_issue(world, seconds), self.mesh.registry()
        self.user, self.mesh.tls = RootlessUser(world.folder, world.program, str(self.home)), str(self.home / 'ca')
        self.flags = [*self.mesh.flags(work={'here': 'never'}), *BUILD_FLAGS]

    def start(self):
        as_user = Path(self.world.path('as-user'))
        as_user.write_text(f'#!/bin/sh\nexec {shlex.join([*self.user.prefix, self.user.program])} "$@"\n')
        as_user.chmod(0o755)
        with released.running(self.world, as_user):
            self.node.launch(self.home / 'node.yaml', HOME=str(self.home), **self.clock)
        self.node.wait_up()

    def exported(self, project):
        return released.exported(self.world, project, 'unstaged', *self.flags, env=self.clock)

"""A mesh of two releases, for rolling upgrades."""
from images import push_shell
from mesh_ledger import INIT_SECONDS, VOTES_SECONDS, votes
from mesh_world import Mesh, built_by
from services import wait_until
from world import SHELL, busybox, image, werf

from support import released_world as released
from support.stapel_world import sha, stapel


class Upgrade:
    """Three voters that begin with one binary and change to the other, one at a time."""

    def __init__(self, world, first, second):
        self.world, self.first, self.second, self.rounds = world, first, second, 0
        with released.running(world, first):
            self.mesh = Mesh(world, 'abc', voters='abc', start=False)
        # Each binary has to accept what the other issued, of nodes, voters and clients.
        with released.running(world, second):
            self.mesh.ca('renew', 'c')
            self.mesh.ca('issue', 'client', 'other')
        with released.running(world, first):
            self.mesh.start()
            self.succeed('mesh', 'ledger', 'init')
        self.wait_for_voters()
        self.registry = registry = self.mesh.registry()
        self.repo = f'{registry.host}/shop'
        self.base = push_shell(registry, busybox())
        # 0ea29c2 has other keys for the steps of an unstaged image on a base, and the same on scratch.
        self.dockerfiles = {'Dockerfile.staged': f'FROM {self.base}\n', 'Dockerfile': SHELL}
        self.project = world.project(
            {'busybox': busybox(), 'werf.yaml': werf(image('staged', 'Dockerfile.staged', staged=True), image('plain'))})

    def succeed(self, *words):
        run = self.mesh.weft(*words, timeout=INIT_SECONDS + 10)
        assert run.code == 0, run

    def wait_for_voters(self):
        wait_until(lambda: sorted(map(str, votes(self.mesh).values())) == ['leader', 'voter', 'voter'],
                   'all voters', VOTES_SECONDS)

    def change(self, name):
        """Restarts a node with the second binary, on its store and its etcd's data."""
        assert self.mesh[name].stop() == 0, self.mesh[name].log[-2000:]
        with released.running(self.world, self.second):
            self.mesh.start()
        self.wait_for_voters()

    def drain_all_but(self, nodes):
        for name in self.mesh.nodes:
            self.succeed('mesh', 'drain', name, *['--undo'] * (name in nodes))

    def assert_versions(self, older, newer):
        versions = {}
        for name, program in ((older, self.first), (newer, self.second)):
            with released.running(self.world, program):
                versions[name] = 'weft-' + released.answer(self.world, '--version').split()[0]
        assert versions[older] != versions[newer], f'both binaries are {versions[older]}'
        wait_until(lambda: versions.items() <= {name: row['version'] for name, row in self.mesh.status().items()}.items(),
                   f'the versions {versions}')
        table = self.mesh.weft('mesh', 'status').output
        for name, version in versions.items():
            assert any(line.startswith(f'{name} ') and version in line.split() for line in table.splitlines()), table

    def share_work_of_version_4(self, older, newer):
        """A node of each binary builds a Stapel stage for a client of the other."""
        for program, node in ((self.second, older), (self.first, newer)):
            config = werf(stapel('app', self.base, shell={'install': f'echo {node} > /node'}))
            project, store = self.world.project({'werf.yaml': config}, folder=f'on-{node}'), self.world.path(f'store-{node}')
            self.drain_all_but(node)
            flags = ['--insecure-registry', *self.mesh.flags(via=[node], work={'here': 'never'})]
            with released.running(self.world, program):
                run = self.world.build(project, *flags, store=store)
                files = released.exported(self.world, project, 'app', *flags, store=store)['files']
            assert [name for name, count in built_by(run).items() if count] == [node], run
            assert files['node'].endswith(sha(f'{node}\n')), files

    def place_by_version(self, older, newer):
        """With a cacheVersion, a RUN is work for any node, and a linked COPY needs version 2 of the protocol."""
        dockerfile = f'FROM {self.base}\nRUN date > /date\nCOPY --link werf.yaml /\n'
        project = self.world.project({'Dockerfile': dockerfile}, folder='new')

        def prepare(version, nodes, here):
            project.write({'werf.yaml': werf(image('app', cacheVersion=version))})
            project.commit()
            self.drain_all_but(nodes)
            return ['--insecure-registry', *self.mesh.flags(work={'here': here})]

        def builders(run):
            return {name: count for name, count in built_by(run).items() if count}

        self.world.fails(project, 'build', *prepare('1', older, 'never'), says=['app/COPY2', 'version 2 of the mesh protocol'])
        assert builders(run := self.world.build(project, *prepare('2', older, 'auto'))) == {older: 1, '': 1}, run
        run = self.world.build(project, *prepare('3', older + newer, 'auto'))
        assert f'app/COPY2 on {newer}' in run.all and '' not in builders(run), run
        # An older client knows no such need, and the newer node verifies its keys.
        flags = prepare('4', newer, 'never')
        with released.running(self.world, self.first):
            assert builders(run := self.world.build(project, *flags, store=self.world.path('store-older'))) == {newer: 2}, run

    def build(self, program, client, node):
        """One more step, on `node`, for a client with an empty store. The earlier ones are cache hits, wherever they are."""
        self.rounds += 1
        for name in self.dockerfiles:
            self.dockerfiles[name] += f'COPY word-{self.rounds} /\nRUN cat /proc/sys/kernel/random/uuid > /random-{self.rounds}\n'
        self.project.write({**self.dockerfiles, f'word-{self.rounds}': 'word\n'})
        self.project.commit()
        self.drain_all_but(node)
        flags = [f'--repo={self.repo}', '--insecure-registry']
        with released.running(self.world, program):
            run = self.mesh.build(self.project, *flags, mesh=self.mesh.flags(client=client, via=[node], work={'here': 'never'}),
                                  store=self.world.path(f'store-{self.rounds}'))
            states = {row['stage']: row['state'] for row in released.publications(self.mesh)[self.repo]}
        # Two steps of each image, and at first the two that install the shell.
        assert {name: count for name, count in built_by(run).items() if count} == {node: 6 if self.rounds == 1 else 4}, run
        tags = {name: row['DockerTag'] for name, row in run.report['Images'].items()}
        assert all(states.get(tag) == 'tagged' for tag in tags.values()), (tags, states)
        with released.running(self.world, self.first if program == self.second else self.second):
            again = self.mesh.build(self.project, *flags, store=self.world.path(f'store-{self.rounds}-again'))
        assert {name: row['DockerTag'] for name, row in again.report['Images'].items() if not row['Rebuilt']} == tags, again

"""A running mesh of the last release's real binary is upgraded one node at a time (Upgrading.md)."""
import os
from functools import partial
from types import SimpleNamespace

from images import files, push_shell
from mesh_ledger import VOTES_SECONDS, votes, with_ledger
from mesh_world import built_by
from services import wait_until
from support import released_world as released
from support.docker_world import NEVER, SERIALS
from support.programs import attempt
from tiers import very_long
from world import busybox, image, werf


class Upgrade:
    """Three voters of the last release, and a project with an image for each of them."""

    def __init__(self, world):
        self.world, self.old, self.new, self.versions = world, released.released_binary(), world.program, []
        for program in self.old, self.new:
            with released.running(world, program):
                self.versions.append(released.version(world))
        assert self.versions[0] != self.versions[1], f'both programs are weft {self.versions[0]}'
        with released.running(world, self.old):
            self.mesh = with_ledger(world)
        self.registry = self.mesh.registry()
        self.base = push_shell(self.registry, busybox())
        self.project = world.project({'werf.yaml': werf(*[image(name, f'Dockerfile.{name}') for name in self.mesh.nodes])})
        self.write_steps('')

    def write_steps(self, more):
        """The first step of each image writes random bytes."""
        steps = f'RUN cat /proc/sys/kernel/random/uuid >/stamp\n{more}'
        self.project.write({f'Dockerfile.{name}': f'FROM {self.base}\nENV NAME={name}\n{steps}' for name in self.mesh.nodes})
        self.project.commit()

    def flags(self, via, repo='shop'):
        mesh = self.mesh.flags(via=via, work=NEVER)
        return [*mesh, '--require-mesh', '--insecure-registry', f'--repo={self.registry.host}/{repo}']

    def empty_store(self):
        return self.world.path(f'store-{next(SERIALS)}')

    def build(self, program, *images, via=None, repo='shop'):
        with released.running(self.world, program):
            return self.world.build(self.project, *images, *self.flags(via, repo), store=self.empty_store())

    def contents(self, run, path, repo='shop'):
        """Image → the hash of a file in it."""
        return {name: files(self.registry, repo, row['DockerTag'])[path][-1] for name, row in run.report['Images'].items()}

    def leave_work_to(self, nodes):
        with released.running(self.world, self.old):
            for name in self.mesh.nodes:
                assert (run := self.mesh.weft('mesh', 'drain', name, *['--undo'] * (name in nodes))).code == 0, run

    def restart(self, name):
        """Returns when the node runs the present program, and its voter has joined the quorum again."""
        node = self.mesh[name]
        assert node.stop() == 0, node.log[-2000:]
        node.start()
        assert os.readlink(f'/proc/{node.process.pid}/exe') == os.path.realpath(self.new)
        health = [*self.mesh.inside(name), 'curl', '-fsS', 'http://127.0.0.1:5070/health/ledger']
        wait_until(lambda: attempt(*health).code == 0, f'{name} has the ledger', VOTES_SECONDS, pause=0.3)

    def names_both_versions(self, run):
        return all(text in run.all for text in (*self.versions, 'same version'))

    def assert_refused(self, program, node):
        with released.running(self.world, program):
            build = self.world.run(self.project, 'build', *self.flags(node, 'refused'), store=self.empty_store())
            members = self.mesh.weft('mesh', 'members', mesh=self.mesh.config(via=node))
        for run in build, members:
            assert run.code == 1 and self.names_both_versions(run), run


def tags(run):
    return {name: row['DockerTag'] for name, row in run.report['Images'].items()}


def builders(run):
    return {name: count for name, count in built_by(run).items() if count}


@very_long
def test_three_voters_lose_nothing_and_refuse_other_versions_meanwhile(world):
    upgrade = Upgrade(world)
    mesh, old, new, stamps, published = upgrade.mesh, upgrade.old, upgrade.new, {}, {}
    for name in mesh.nodes:
        upgrade.leave_work_to(name)
        assert builders(run := upgrade.build(old, name)) == {name: 1}, run
        stamps |= upgrade.contents(run, 'stamp')
        published |= tags(run)
    upgrade.leave_work_to('abc')

    upgrade.restart('a')
    upgrade.assert_refused(old, 'a')
    upgrade.assert_refused(new, 'b')
    run = mesh.weft('mesh', 'status')
    assert upgrade.names_both_versions(run) and all(f'node {name} ' in run.all for name in 'bc'), run
    # The old voters still publish, and the upgraded one gets their records through etcd.
    assert upgrade.contents(upgrade.build(old, 'b', via='bc', repo='meanwhile'), 'stamp', 'meanwhile') == {'b': stamps['b']}
    with released.running(world, old):
        records = released.publications(SimpleNamespace(weft=partial(mesh.weft, mesh=mesh.config(via='bc'))))
    assert [len(rows) for _, rows in sorted(records.items())] == [1, 3], records

    upgrade.restart('b')
    upgrade.restart('c')
    mesh.wait_for_members(dict.fromkeys('abc', 'alive'))
    wait_until(lambda: sorted(map(str, votes(mesh).values())) == ['leader', 'voter', 'voter'], 'all voters', VOTES_SECONDS)
    assert {row['version'] for row in mesh.status().values()} == {f'weft-{upgrade.versions[1]}'}
    assert upgrade.versions[0] not in (run := mesh.weft('mesh', 'status')).all, run
    released.assert_publications(mesh, records)
    assert tags(run := upgrade.build(new)) == published and not builders(run), run

    # A new repo has no stage, so the first steps come from the nodes' stores.
    upgrade.write_steps('RUN cp /stamp /seen\n')
    assert sum(builders(run := upgrade.build(new, repo='afterwards')).values()) == 3, run
    assert upgrade.contents(run, 'stamp', 'afterwards') == upgrade.contents(run, 'seen', 'afterwards') == stamps, run

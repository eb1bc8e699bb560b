"""A team's way from empty hosts to a build: one command a host, clients without privileges, a registry with tokens."""
import json
import re
import shutil
import subprocess
from pathlib import Path

from images import files, sha256
from mesh_example import EXAMPLE
from mesh_world import Mesh, built_by
from services import wait_until
from support.thin_world import ThinClient
from support.token_registry import TokenRegistry
from tiers import slow
from world import RUN_SECONDS_MAX, busybox, need

USER, PASSWORD = 'ann', 'her-password'


class Hosts(Mesh):
    """Network namespaces with nothing in them, a registry, and a user without privileges on the client's host."""

    def __init__(self, world, names):
        need('etcd')
        super().__init__(world, names, start=False)
        self.repos = TokenRegistry(self, f'{USER}:{PASSWORD}')
        self.user = ThinClient(world, self)
        self.user.variables = {'WERF_INSECURE_REGISTRY': '1'}
        self.extra = world.path('mesh/extra.yaml')
        Path(self.extra).write_text(
            f'capacity: {{slots: 2, reserve: 1MiB}}\nuploads: [{{registry: "{self.repos.host}", plainHTTP: true}}]\n')

    def ca(self, *words, **options):
        """The hosts make their own keys."""

    def as_root(self, name, *words):
        """What a command prints. The hosts share one file system, so each has a directory in place of /etc/weft."""
        command = [*self.inside(name), self.world.program, *words, f'--dir={self.world.path("mesh", name)}']
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, env=self.environment(), timeout=RUN_SECONDS_MAX)
        assert done.returncode == 0, done
        return done.stdout

    def set_up(self, name, *words):
        return self.as_root(name, *words, f'--name={name}', f'--store={self[name].store}', f'--extra-config={self.extra}')


def join_commands(output):
    return [line.split() for line in re.findall(r'weft (mesh join \S+ \S+)$', output, re.MULTILINE)]


@slow
def test_four_commands_form_a_mesh_in_which_user_65534_builds_the_example(world):
    hosts = Hosts(world, 'abc')
    user, registry = hosts.user, hosts.repos
    ours = world.project({}, name='harbour')
    shutil.copytree(EXAMPLE, ours.folder, dirs_exist_ok=True)
    ours.write({'base/busybox': busybox()})
    ours.commit()
    theirs = user.checkout(ours)

    voter, client = join_commands(hosts.set_up('a', 'mesh', 'init'))
    hosts.set_up('b', *voter)
    hosts.set_up('c', *voter)
    user.weft(theirs, *client)

    def alive():
        rows = json.loads(user.weft(theirs, 'mesh', 'members', '--json').output)
        return {row['name'] for row in rows if row['state'] == 'alive'}
    wait_until(lambda: alive() == set('abc'), 'the client sees three nodes')
    repo = f'--repo={registry.host}/harbour'
    user.fails(theirs, 'build', repo, says='401')
    user.weft(theirs, 'cr', 'login', f'--username={USER}', f'--password={PASSWORD}', registry.host)
    with open(user.home + '/.weft/mesh.yaml', 'a') as config:
        config.write(f'uploads: {{shareTokens: ["{registry.host}"]}}\n')
    run = user.build(theirs, repo)
    assert built_by(run) and set(built_by(run)) <= set('abc'), run

    rows = run.report['Images']
    tags = {name: rows[name]['DockerTag'] for name in ('backend', 'frontend', 'timetable', 'release')}
    notice = sha256(Path(EXAMPLE, 'timetable/notice.txt').read_bytes())
    assert 'sha256:' + files(registry, 'harbour', tags['timetable'])['srv/timetable/notice.txt'][-1] == notice
    assert any(tag.startswith('weft-ledger-') for tag in registry.tags('harbour'))
    # Layers came from the nodes, with tokens that the client had obtained.
    uploaders, nodes = registry.uploaders(), {node.address for node in hosts.nodes.values()}
    for tag in tags.values():
        for layer in registry.manifest('harbour', tag)[0]['layers']:
            assert set(uploaders[layer['digest']]) <= nodes, (layer, uploaders, run)
    assert registry.askers == {hosts.client_address}

"""A team's way from empty hosts to CI: one command a host, clients without privileges, a registry with tokens."""
import json
import re
import shutil
import subprocess
from pathlib import Path

from images import files, sha256
from manual import FENCE, MANUAL
from mesh_example import EXAMPLE
from mesh_world import Mesh, built_by
from services import wait_until
from thin_clients import small
from thin_world import ThinClient
from tiers import slow
from token_registry import TokenRegistry
from world import RUN_SECONDS_MAX, busybox, finish, need

# GitLab's name for the holder of a job's token.
USER, PASSWORD = 'gitlab-ci-token', 'the-token-of-a-job'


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


def gitlab_script(command):
    """The commands of the manual's job that builds with `command`."""
    [job] = [text for _, text in FENCE.findall((MANUAL / 'CI.md').read_text()) if 'ci-env gitlab' in text and command in text]
    return '\n'.join(re.findall(r'^    - (.+)$', job, re.MULTILINE))


def test_the_gitlab_job_of_the_manual(world):
    """As the Docker executor runs it: the checkout is root's, and everybody may write to it."""
    hosts = Hosts(world, 'a')
    user = hosts.user
    ours = small(world, 'RUN echo built > /word\n')
    subprocess.run(['chmod', '-R', 'a+rwX', ours.folder], check=True)
    hosts.set_up('a', 'mesh', 'init')
    [join] = join_commands(hosts.as_root('a', 'mesh', 'token', 'create', 'client', '--name=ci', '--days=90'))
    identity = user.weft(ours, *join, '--print-identity').output.strip()
    variables = user.environment(
        WEFT_MESH_IDENTITY=identity, CI_PROJECT_DIR=ours.folder, CI_REGISTRY_IMAGE=f'{hosts.repos.host}/shop',
        CI_JOB_TOKEN=PASSWORD, CI_COMMIT_SHA='c0ffee', TMPDIR=user.folder)

    def run_job(command):
        return finish(subprocess.Popen(
            [*user.prefix, 'sh', '-ec', gitlab_script(command)], cwd=ours.folder, env=variables, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))

    run = run_job('weft build')
    assert run.code == 0 and set(built_by(run)) == {'a'} and identity not in run.all, run
    tag = json.loads(Path(ours.folder, '.werf-build-report.json').read_text())['Images']['app']['DockerTag']
    assert 'sha256:' + files(hosts.repos, 'shop', tag)['word'][-1] == sha256(b'built\n')
    # The job for a Dockerfile alone needs neither werf.yaml nor git's trust in the checkout.
    Path(ours.folder, 'werf.yaml').unlink()
    Path(user.home, '.gitconfig').unlink()
    run = run_job('weft docker build')
    assert run.code == 0 and identity not in run.all, run
    assert 'sha256:' + files(hosts.repos, 'shop', 'c0ffee')['word'][-1] == sha256(b'built\n')
    assert not Path(user.home, '.weft').exists()

"""Two branches build the same Stapel stages at once: each publishes its own, and never gets the other's files."""
import json
import os
import pathlib
import types

from images import push_shell
from mesh_ledger import with_ledger
from services import wait_until
from tiers import long
from world import RUN_SECONDS_MAX, SHELL, busybox, finish, image, need, werf

# The step says that it runs, which is after its build has listed the repo, and waits until the test lets it go on.
GATE = 'touch /gate/$WERF_COMMIT_HASH.waits; until [[ -e /gate/$WERF_COMMIT_HASH.open ]]; do sleep 0.02; done'


class Branches:
    """Clones of one project: `left` and `right` are children of `root`, and `later` is a child of `left`."""

    def __init__(self, world, base, gated, *flags, others=()):
        self.world, self.flags = world, flags
        self.gate = pathlib.Path(world.path('gate'))
        self.gate.mkdir()
        app = {'image': 'app', 'from': base, 'mount': [{'fromPath': str(self.gate), 'to': '/gate'}],
               'git': [{'add': '/src', 'to': '/src', 'stageDependencies': {'install': ['lock']}}],
               'shell': {'install': ['cp /src/branch /installed'], 'beforeInstall': []}}
        app['shell'][gated].append(GATE)
        allowed = {'giterminismConfigVersion': 1, 'config': {'stapel': {'mount': {'allowFromPaths': [str(self.gate)]}}}}
        self.project = world.project({
            'werf.yaml': werf(json.dumps(app), *others), 'werf-giterminism.yaml': json.dumps(allowed),
            'src/branch': 'root\n', 'src/lock': '1', **({'busybox': busybox(), 'Dockerfile': SHELL} if others else {})})
        self.root = self.clone('root')
        self.left, self.right = self.child('left', self.root), self.child('right', self.root)
        self.later = self.child('later', self.left)

    def clone(self, name):
        self.project.git('clone', '-q', '.', self.world.path(name))
        return types.SimpleNamespace(
            name=name, folder=self.world.path(name), commit=self.project.git('rev-parse', 'HEAD').strip())

    def child(self, name, parent):
        """All children agree on `lock`, so on the digest of `install`."""
        self.project.git('checkout', '-q', '-b', name, parent.commit)
        self.project.write({'src/branch': f'{name}\n', 'src/lock': '2'})
        self.project.commit()
        return self.clone(name)

    def open(self, branch):
        (self.gate / f'{branch.commit}.open').touch()

    def race(self, *branches, stores=False):
        """All look the stages up, and then they publish one after the other. For each, its tags by stage."""
        running = []
        for branch in branches:
            report = self.world.path(f'{branch.name}.json')
            process = self.world.start(
                branch, 'build', *self.flags, '--save-build-report', f'--build-report-path={report}',
                store=self.world.path(f'store-{branch.name}') if stores else None)
            running.append((branch, process, report))
            waits = self.gate / f'{branch.commit}.waits'
            wait_until(lambda p=process, w=waits: w.exists() or p.poll() is not None, branch.name, RUN_SECONDS_MAX)
            assert os.path.exists(waits), finish(process)
        found = []
        for branch, process, report in running:
            self.open(branch)
            run = finish(process)
            assert run.code == 0 and 'variant' not in run.all, run
            found.append(tags(json.loads(pathlib.Path(report).read_text())))
        return found

    def contents(self, branch):
        """The file from git, and the one that `install` saw."""
        run = self.world.weft(branch, 'run', 'app', *self.flags, '--', 'cat', '/src/branch', '/installed')
        return run.output.split()[-2:]

    def check(self, stage, stores=False):
        left, right, later = self.race(self.left, self.right, self.later, stores=stores)
        assert left[stage] != right[stage] and left[stage][:56] == right[stage][:56], (left, right)
        assert later[stage] == left[stage], f"an ancestor's stage is adopted: {later} {left}"
        assert self.contents(self.left) == ['left', 'left']
        assert self.contents(self.right) == ['right', 'right']
        assert self.contents(self.later) == ['later', 'left']
        again = self.world.build(self.right, *self.flags)
        assert tags(again.report) == right and not again.report['Images']['app']['Rebuilt'], again


def tags(report):
    return {stage['Name']: stage['DockerTag'] for stage in report['Images']['app']['Stages']}


def test_archives_race_in_a_registry(world):
    registry = world.registry()
    branches = Branches(world, push_shell(registry, busybox()), 'beforeInstall', f'--repo={registry.host}/shop')
    branches.check('gitArchive', stores=True)


def test_user_stages_race_in_the_local_repo(world):
    branches = Branches(world, push_shell(world.registry(), busybox()), 'install')
    branches.open(branches.root)
    world.build(branches.root)
    branches.check('install')


def test_a_sibling_hides_no_ancestor_in_a_secondary_repo(world):
    registry = world.registry()
    own, secondary = f'{registry.host}/shop', f'{registry.host}/other'
    branches = Branches(world, push_shell(registry, busybox()), 'install')
    for branch in (branches.left, branches.right):
        branches.open(branch)
    right = tags(world.build(branches.right, f'--repo={own}').report)
    left = tags(world.build(branches.left, f'--repo={secondary}', f'--secondary-repo={own}').report)
    assert left['gitArchive'] != right['gitArchive'], left
    world.fails(branches.left, 'build', f'--repo={own}', '--check-built-images', says='app/gitArchive')
    copied = world.build(branches.left, f'--repo={own}', f'--secondary-repo={secondary}')
    assert tags(copied.report) == left and 'variant' not in copied.all, copied
    world.weft(branches.left, 'build', f'--repo={own}', '--check-built-images')


@long
def test_archives_race_in_the_ledger_of_a_mesh(world):
    mesh = with_ledger(world)
    branches = Branches(world, 'base', 'beforeInstall', *mesh.flags(), f'--repo={mesh.registry().host}/shop',
                        '--insecure-registry', others=[image('base')])
    branches.check('gitArchive', stores=True)


def test_a_build_with_nothing_to_do_neither_walks_history_nor_diffs(world):
    app = {'image': 'app', 'from': 'scratch', 'git': [{'add': '/src', 'to': '/src'}]}
    ours = world.project({'werf.yaml': werf(json.dumps(app)), 'src/file': 'first\n'})
    world.build(ours)
    log, shim = pathlib.Path(world.path('git.log')), pathlib.Path(world.path('bin/git'))
    shim.parent.mkdir()
    shim.write_text(f'#!/bin/sh\necho "$*" >> {log}\nexec {need("git")} "$@"\n')
    shim.chmod(0o755)
    env = {'PATH': f'{shim.parent}:{os.environ["PATH"]}'}
    patches = set()
    for text in ('second\n', 'third\n'):
        ours.write({'src/file': text})
        ours.commit()
        built = tags(world.build(ours, env=env).report)
        assert 'rev-list' in log.read_text() and 'diff-tree' in log.read_text()
        log.write_text('')
        assert tags(world.build(ours, env=env).report) == built
        assert 'rev-list' not in log.read_text() and 'diff-tree' not in log.read_text(), log.read_text()
        patches.add(built['gitLatestPatch'][:56])
    assert len(patches) == 2, patches

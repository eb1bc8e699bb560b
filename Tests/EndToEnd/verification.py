"""Stages made twice: `weft build --verify` says which of them give other files each time."""
import os, re
from mesh_world import Mesh, built_by
from world import SHELL, image, busybox, werf

STEADY = 'RUN echo same > /same; chmod 600 /same\nCOPY word /word\n'
# Three files, and one that is there only sometimes.
UNSTEADY = '''RUN cat /proc/sys/kernel/random/uuid > /one; ln -s "$(cat /one)" /link; echo same > /same; \\
 touch "/$(cat /proc/sys/kernel/random/uuid)"
'''


def project(world):
    return world.project({
        'busybox': busybox(), 'word': 'word\n', 'Dockerfile': SHELL + STEADY, 'Dockerfile.unsteady': SHELL + UNSTEADY,
        # With a cacheVersion the staged image shares no step with the others.
        'werf.yaml': werf(
            image('steady'), image('staged', staged=True, cacheVersion='1'), image('unsteady', dockerfile='Dockerfile.unsteady'))})


def assert_first_difference(run):
    """`one` holds what `link` leads to: by chance both times begin alike."""
    targets = re.search(r'"link": links to "(.+?)".* to "(.+?)"', run.all)
    assert targets and f'"one": contents differ from byte {len(os.path.commonprefix(targets.groups()))}\n' in run.all, run


def test_stages_that_differ_are_explained(world):
    ours = project(world)
    run = world.weft(ours, 'build', 'steady', 'staged', '--verify')
    assert run.all.count('same files when rebuilt') >= 4 and 'WARNING' not in run.all, run
    report = world.path('report.json')
    failed = world.fails(
        ours, 'build', 'unsteady', '--verify', '--save-build-report', f'--build-report-path={report}',
        says=['not reproducible', 'the second time only', '1 of '])
    assert_first_difference(failed)
    assert '"same"' not in failed.all, failed
    # It was built all the same.
    assert '"unsteady"' in open(report).read()
    again = world.weft(ours, 'build', '--verify')
    assert 'reproducible' not in again.all, f'what was not built was verified: {again}'


def test_another_node_makes_them_again(world):
    """Asked for by the client's config, for all of its builds."""
    mesh = Mesh(world, 'ab')
    ours = project(world)
    run = world.run(ours, 'build', *mesh.flags(work={'verify': True}))
    assert run.code == 1, run
    assert_first_difference(run)
    made = dict(re.findall(r'Building stage (\S+) on (\w+) \(', run.all))
    again = re.findall(r'Stage (\S+) is reproducible: same files when rebuilt on (\w+)', run.all)
    assert len(again) >= 6 and all({made.get(stage), node} == set('ab') for stage, node in again), f'not on the other node: {run}'
    assert ' on a only' in run.all and ' on b only' in run.all, run
    assert set(built_by(run)) <= set('ab'), run
    assert not mesh.stages(), mesh.stages()

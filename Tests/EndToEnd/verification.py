"""Stages made twice: `weft build --verify` says which of them give other files each time."""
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
        'werf.yaml': werf(
            image('steady'), image('staged', staged=True), image('unsteady', dockerfile='Dockerfile.unsteady'))})


def test_stages_that_differ_are_explained(world):
    ours = project(world)
    run = world.weft(ours, 'build', 'steady', 'staged', '--verify')
    assert run.all.count('gave the same files again') >= 4 and 'WARNING' not in run.all, run
    report = world.path('report.json')
    failed = world.fails(
        ours, 'build', 'unsteady', '--verify', '--save-build-report', f'--build-report-path={report}',
        says=['came out otherwise', '"one": other contents, from byte 0 on', '"link": leads to', 'the second time only', '1 of '])
    assert '"same"' not in failed.all, failed
    # It was built all the same.
    assert '"unsteady"' in open(report).read()
    again = world.weft(ours, 'build', '--verify')
    assert 'again' not in again.all, f'what was not built was verified: {again}'


def test_another_node_makes_them_again(world):
    """Asked for by the client's config, for all of its builds."""
    mesh = Mesh(world, 'ab')
    ours = project(world)
    run = world.run(ours, 'build', *mesh.flags(work={'verify': True}))
    assert run.code == 1 and '"one": other contents, from byte 0 on' in run.all, run
    for name in 'ab':
        assert f'gave the same files again on {name}' in run.all, f'nothing was made again on {name}: {run}'
    assert ' on a only' in run.all and ' on b only' in run.all, run
    assert set(built_by(run)) <= set('ab'), run
    assert not mesh.stages(), mesh.stages()

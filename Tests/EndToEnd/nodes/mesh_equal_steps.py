"""Equal steps with different digests may both run on a mesh. Jobs that build one commit still get the same files."""
from mesh_world import Mesh
from services import wait_until
from support.blocked_steps import release_all
from support.capacity_world import capacity
from support.docker_world import NEVER
from support.slot_jobs import GATE, SECONDS_MAX, blocked, finish_jobs
from world import SHELL, busybox, image, werf

STEPS = f'RUN {GATE}; cat /proc/sys/kernel/random/uuid > /id\nRUN cp /id /copy\n'


def test_a_job_gets_the_layer_of_the_job_that_it_waited_for(world):
    """The second job's request goes to the idle node, whose store has the result of the other image's equal step."""
    mesh = Mesh(world, 'ab', capacity=capacity(1))
    project = world.project({
        'busybox': busybox(), 'werf.yaml': werf(image('plain'), image('staged', staged=True)), 'Dockerfile': SHELL + STEPS})

    def host(job):
        return {'store': world.path(f'{job}-store'), 'home': world.path(f'{job}-home')}

    def titles(that):
        return [title for node in mesh.nodes.values() for title in node.titles(that=that)]

    first = mesh.start_build(project, mesh=mesh.flags(work=NEVER), **host('first'))
    wait_until(lambda: len(blocked(world)) == 2, 'both steps run', SECONDS_MAX)
    release_all([min(blocked(world))])
    wait_until(lambda: any(title.endswith('/RUN4') for title in titles('built')), 'one image is built', SECONDS_MAX)
    late = 'staged' if 'plain/RUN4' in titles('built') else 'plain'
    second = mesh.start_build(project, late, mesh=mesh.flags(work=NEVER), **host('second'))
    wait_until(lambda: f'{late}/RUN3' in titles('waiting for another build'), 'the second job waits', SECONDS_MAX)
    finish_jobs(world, first, second)
    runs = [world.run(project, 'run', late, '--mesh=none', '--', 'cat', '/copy', **host(job)) for job in ('first', 'second')]
    assert runs[0].code == 0 and runs[0].output.strip() and runs[0].output == runs[1].output, runs
    assert titles('built').count(f'{late}/RUN4') == 1, titles('built')

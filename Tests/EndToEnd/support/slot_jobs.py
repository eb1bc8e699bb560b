"""Many Docker builds at once, whose steps wait until the test releases them."""

from services import wait_until
from world import SHELL, busybox, finish, image, werf

from support.blocked_steps import release_all, running
from support.docker_world import NEVER, SERIALS

# Commands that block a step until the test ends them.
GATE, SHARED_GATE = 'sleep 3001', 'sleep 3002'
SECONDS_MAX = 60


def blocked(world, gate=GATE):
    return running(world, gate)


def release(world, gate=GATE):
    release_all(running(world, gate))


def release_until_ended(world, *clients):
    wait_until(lambda: release(world) or all(client.poll() is not None for client in clients), 'the builds end', SECONDS_MAX)


def start_job(mesh, name, steps, *flags, count=1, salt='', **settings):
    """A client with an empty store builds `count` images. `ARG N` and the file `source` differ by name and salt."""
    world, folder = mesh.world, f'job-{next(SERIALS)}'
    images = [image(f'{name}-{n}', args={'N': f'{name}{n}{salt}'}, **settings) for n in range(count)]
    project = world.project({
        'busybox': busybox(), 'source': name + salt, 'werf.yaml': werf(*images),
        'Dockerfile': SHELL.replace('scratch', 'scratch AS shell') + steps}, folder=folder)
    return mesh.start_build(project, *flags, mesh=mesh.flags(work=NEVER), store=world.path(f'{folder}-store'),
                            home=world.path(f'{folder}-home'))


def finish_jobs(world, *jobs):
    release_until_ended(world, *jobs)
    runs = [finish(job) for job in jobs]
    assert not any(run.code for run in runs), runs
    return runs


def started(mesh):
    return sorted(title for node in mesh.nodes.values() for title in node.titles())


def assert_none_started_twice(mesh):
    assert started(mesh) == sorted(set(started(mesh))), started(mesh)

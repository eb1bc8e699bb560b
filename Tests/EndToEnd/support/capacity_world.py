"""Meshes with few slots, and steps that occupy them."""

from mesh_nodes import METRICS, numbers
from services import wait_until
from world import SHELL, busybox, finish, image, werf

from support.blocked_steps import release_all, sleepers

# Seconds of a `sleep` that blocks a step until the test ends it.
BLOCKED = 1003
SECONDS_MAX = 120
OPEN = {'listen': f'0.0.0.0:{METRICS}'}


def capacity(slots, memory='1GiB'):
    return {'slots': slots, 'memory': memory, 'reserve': '1MiB'}


def project(world, name, steps, count=1, salt=''):
    """`count` images with the same instructions; another salt makes them run again."""
    images = [image(f'{name}-{n}', args={'N': f'{n}{salt}'}) for n in range(count)]
    dockerfile = f'{SHELL}ARG N\n{steps}\n'
    return world.project({'busybox': busybox(), 'Dockerfile': dockerfile, 'werf.yaml': werf(*images)}, folder=name + salt)


def release_until_done(mesh, process):
    def is_done():
        release_all(sleepers(mesh, BLOCKED))
        return process.poll() is not None
    wait_until(is_done, 'the end of the build', SECONDS_MAX)
    run = finish(process)
    assert run.code == 0, run
    return run


def total(mesh, metric):
    return sum(numbers(mesh, name)[f'weft_stages_{metric}'] for name in mesh.nodes)


def wait_blocked(mesh, count):
    wait_until(lambda: len(sleepers(mesh, BLOCKED)) == count, f'{count} blocked steps', SECONDS_MAX)

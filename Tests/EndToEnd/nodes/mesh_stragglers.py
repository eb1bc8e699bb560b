"""A step that takes far longer than in earlier builds gets a second attempt, also from a client with an empty store."""
import subprocess
import time

from mesh_world import Mesh
from services import wait_until
from support.blocked_steps import release_all
from support.capacity_world import capacity
from support.docker_world import NEVER, SERIALS
from support.slot_jobs import GATE, SECONDS_MAX, blocked, finish_jobs
from tiers import slow
from world import SHELL, busybox, finish, image, werf

# The step blocks if the file `source` says so.
DOCKERFILE = f'{SHELL}COPY source /\nRUN ! grep -q slow /source || {GATE}; true\n'
# Well above the 5 s after which a short step is overdue.
OVERDUE_SECONDS = 9


def start_job(mesh, command, source, dockerfile=DOCKERFILE):
    """A fresh checkout and an empty store."""
    world, job = mesh.world, f'job-{next(SERIALS)}'
    project = world.project({'busybox': busybox(), 'source': source, 'werf.yaml': werf(image('app')), 'Dockerfile': dockerfile},
                            folder=job)
    project.git('remote', 'add', 'origin', 'https://git.example.invalid/acme/shop.git')
    line = world.command(*command, *mesh.flags(work=NEVER), store=world.path(f'{job}-store'), home=world.path(f'{job}-home'))
    return subprocess.Popen([*world.prefix, *line], cwd=project.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE, env=world.environment(), text=True)


def check_second_attempt(world, *command):
    mesh = Mesh(world, 'ab', capacity=capacity(1))
    finish_jobs(world, start_job(mesh, command, 'quick'))
    job = start_job(mesh, command, 'slow')
    wait_until(lambda: blocked(world), 'the first attempt', SECONDS_MAX)
    first = blocked(world)
    wait_until(lambda: blocked(world) - first, 'the second attempt', SECONDS_MAX)
    release_all(blocked(world) - first)
    run = finish(job)
    assert run.code == 0, run
    wait_until(lambda: not blocked(world), 'the first attempt is stopped')
    return mesh


def test_a_docker_build_with_an_empty_store_starts_a_second_attempt(world):
    check_second_attempt(world, 'docker', 'build', '.')


@slow
def test_durations_of_the_mesh_count_only_for_the_same_command(world):
    mesh = check_second_attempt(world, 'build')
    job = start_job(mesh, ['build'], 'slow', DOCKERFILE.replace('; true', '; echo another branch'))
    wait_until(lambda: blocked(world), 'the first attempt', SECONDS_MAX)
    time.sleep(OVERDUE_SECONDS)
    assert len(blocked(world)) == 1
    finish_jobs(world, job)

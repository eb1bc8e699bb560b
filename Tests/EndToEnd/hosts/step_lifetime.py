"""Containers of a command on one host die with it, and are the kernel's first choice when memory runs out."""
import os
import select
import signal
from pathlib import Path

from services import wait_until
from tiers import quick
from traces import areas, assert_clean, processes
from world import RUN_SECONDS_MAX, SHELL, busybox, finish, image, werf


@quick
def test_containers_die_with_a_killed_weft(world):
    project = world.project({
        'busybox': busybox(), 'Dockerfile': SHELL, 'Dockerfile.slow': SHELL + 'RUN sleep 4646\n',
        'werf.yaml': werf(image('app'), image('slow', dockerfile='Dockerfile.slow'))})
    # CI runners kill a job's whole process group.
    world.prefix, states = ['setsid'], set()
    for runtime, *command in ('crun', 'build', 'slow'), ('runc', 'build', 'slow'), ('crun', 'run', 'app', '--', 'sleep', '4646'):
        process = world.start(project, *command, env={'WEFT_OCI_RUNTIME': runtime})
        [step] = wait_until(
            lambda: [int(line.split()[0]) for line in processes(world.folder) if line.split()[1:] == ['sleep', '4646']],
            'the container runs', RUN_SECONDS_MAX)
        ended, score = os.pidfd_open(step), Path(f'/proc/{step}/oom_score_adj').read_text()
        states.update(areas(world.store))
        os.killpg(process.pid, signal.SIGKILL)
        finish(process)
        assert select.select([ended], [], [], 30)[0], f'the container of {command} outlived weft with {runtime}'
        assert score == '1000\n', score
        wait_until(lambda: not processes(world.folder), 'the watchdog and the runtime have ended', RUN_SECONDS_MAX)
    world.build(project, 'app')
    assert_clean(world, states=states)

"""Builds on a mesh that a test can hold, and their records."""
import json
import re

from services import wait_until
from world import SHELL, busybox, image, werf

from support.docker_world import NEVER

BLOCKED = 1007
BLOCKING = f'RUN echo before-$((1+1)); {{ sleep {BLOCKED}; }} 2>/dev/null; echo after-$((2+2))\n'


def project(world, steps, **more):
    return world.project({'busybox': busybox(), 'Dockerfile': SHELL + steps, 'werf.yaml': werf(image('app', **more))})


def builds(mesh, *words, config=None):
    run = mesh.weft('mesh', 'builds', '--json', *words, mesh=config)
    assert run.code == 0, run
    return json.loads(run.output)


def start_blocked(mesh, ours, **config):
    """The client and the ID of a build whose step waits, with its first line recorded."""
    process = mesh.start_build(ours, mesh=mesh.flags(**{'work': NEVER, **config}))
    wait_until(lambda: builds(mesh, '--running'), 'the build is listed', 60)
    build = builds(mesh, '--running')[0]['id']
    wait_until(lambda: 'before-2' in mesh.weft('mesh', 'logs', build).output, 'its line is recorded', 60)
    return process, build


def causes(run):
    """Step → what the log says has changed."""
    return dict(re.findall(r'Cache miss at (.*?): changed since (?:build )?[0-9a-f]{8}: (.*)', run.all))

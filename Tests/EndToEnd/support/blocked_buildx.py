"""Builds through buildx with a step that waits until the test ends it."""
import os
from pathlib import Path

from services import wait_until
from traces import areas
from world import RUN_SECONDS_MAX

from support.blocked_steps import running
from support.docker_world import STAMP

BLOCKING = 'RUN echo before-$((6 * 7)); sleep 4747\n'


def sleepers(world):
    return running(world, 'sleep 4747')


def start_blocked(buildx, directory, *flags, **options):
    """A client that has shown the first line of a step that still runs."""
    build = buildx.start(directory, 'build', *flags, '.', **options)
    wait_until(lambda: build.still('before-42' in build.log and sleepers(buildx.world)), 'the line is shown', RUN_SECONDS_MAX)
    return build


def assert_builds_are_freed(server, buildx):
    """A file whose time is a whole second is sent for each build, so each has a pack that only it holds."""
    directory = buildx.directory('COPY file /\n' + STAMP, {'file': 'text'})
    os.utime(directory.path('file'), (1, 1))
    for _ in range(2):
        assert buildx.image(directory)['/file'].data == b'text'
    [area] = areas(server.store)
    wait_until(lambda: not list(Path(server.store, 'run', area).glob('sent-files-*')), 'the packs are gone')

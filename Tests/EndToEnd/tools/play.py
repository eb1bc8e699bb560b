"""Plays the history with one builder, and gives the work and the images of each event."""
import collections
import contextlib
import math
import shutil
import signal
import subprocess
import time

from services import wait_until
from support.programs import output
from world import RUN_SECONDS_MAX

from tools.events import HISTORY

# A builder may let the second job wait for the first, so the first is held for no longer than this. No check depends on it.
OVERLAP_SECONDS_MAX = 15
# `work` is measure → names, and `images` is commit → target → files.
Outcome = collections.namedtuple('Outcome', 'work images')


def wrong_outputs(images):
    """A sentence for each image whose program does not print what the sources of its commit say."""
    return [f'{target} prints {files["/result"].data.decode().split()}, and not {commit.output.split()}'
            for commit, targets in images.items() for target, files in targets.items()
            if files['/result'].data.decode() != commit.output]


class Play:
    def __init__(self, builder):
        self.builder, self.server, self.world = builder, builder.server, builder.world
        self.origin, self.ids, self.last_end = self.world.project({}, folder='origin'), {}, 0
        self.tree, self.other_tree = self.world.path('tree'), self.world.path('other-tree')

    def events(self):
        """Yields the name and the outcome of each event. What the caller builds in between is not counted."""
        for name, event in HISTORY.items():
            self.server.take_work()
            jobs = getattr(self, event.kind)(*event.commits)
            self.last_end = time.time()
            yield name, Outcome(self.server.take_work(), {commit: job.images() for commit, job in jobs.items()})

    def commit_id(self, commit):
        if commit not in self.ids:
            self.origin.git('rm', '-rq', '--ignore-unmatch', '.')
            self.origin.write(self.builder.files(commit))
            self.origin.commit()
            self.ids[commit] = self.origin.git('rev-parse', 'HEAD').strip()
        return self.ids[commit]

    def check_out(self, commit, tree):
        """Times in layers are whole seconds. So that counts are repeatable, a checkout is in a later one than the last job."""
        commit_id = self.commit_id(commit)
        time.sleep(max(0, math.ceil(self.last_end) + 0.1 - time.time()))
        if self.builder.setting.tree == 'fresh':
            shutil.rmtree(tree, ignore_errors=True)
        output('git', 'init', '-q', tree)
        output('git', 'fetch', '-q', self.origin.folder, cwd=tree)
        output('git', 'checkout', '-q', commit_id, cwd=tree)

    def start_held(self, commit, tree):
        hold = self.server.hold_next(self.builder.recipe.held)
        job = self.builder.start(tree, commit)
        wait_until(lambda: job.client.still(hold.reached.is_set()), f'the step with {hold.text!r} has run', RUN_SECONDS_MAX)
        return job, hold

    def build(self, commit):
        self.check_out(commit, self.tree)
        job = self.builder.start(self.tree, commit)
        job.finish()
        return {commit: job}

    def cancel(self, commit):
        self.check_out(commit, self.tree)
        job, hold = self.start_held(commit, self.tree)
        job.client.signal(signal.SIGINT)
        run = job.client.finish()
        assert run.code != 0, f'the cancelled job succeeded: {run}'
        wait_until(hold.killed.is_set, 'the cancelled step has ended', RUN_SECONDS_MAX)
        return {}

    def overlap(self, first, second):
        """The second job is checked out before the first one runs, so its sources are older than the outputs that it finds."""
        self.check_out(first, self.other_tree)
        self.check_out(second, self.tree)
        held, hold = self.start_held(first, self.other_tree)
        other = self.builder.start(self.tree, second)
        with contextlib.suppress(subprocess.TimeoutExpired):
            other.client.process.wait(1 if 'sharing=locked' in self.builder.dockerfile else OVERLAP_SECONDS_MAX)
        hold.released.set()
        held.finish()
        other.finish()
        return {first: held, second: other}

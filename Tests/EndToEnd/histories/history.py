"""Whatever came before, and whichever way it is built, an image has the files of a clean build (Testing.md#the-history-test)."""
import collections
import os
import subprocess

from services import Deadline
from tiers import very_long

from histories.history_generator import ALTERNATING_SETTINGS, generate
from histories.history_jobs import WAYS
from histories.history_runs import HISTORIES_PER_SEED, check_history, summary, tool

# The number of tests is even, so that all seeds of a test have the same one of ALTERNATING_SETTINGS. All but the first are long.
TESTS, LONG_HISTORIES = 26, 4
# A pass says little unless a test's builds have all these counts. A test that lacks one plays spare histories.
REQUIRED = ['cached steps', 'reused werf images', 'listed layers', 'mirrors of layers', 'mirrors', 'steps on nodes',
            'files with attributes', 'images with a kept digest', 'warm objects', 'builds with a scope', 'probes of scopes',
            'probes of clients', 'probes on kept runners',
            *(f'{way} on {place}' for way in WAYS for place in ('one host', 'a mesh'))]
REQUIRED_IN_LONG = [*REQUIRED, 'imported steps', 'warm cache mounts', 'evicted layers', 'damaged files', 'lost nodes',
                    'returned nodes', 'listed layers on nodes', 'mirrors on nodes', 'hits above a rebuilt stage', 'hard links',
                    'damaged blobs', 'images after a refresh', 'restored objects', 'restored passed files',
                    'reviews with protected files', 'damaged indexes']
REQUIRED_BY_SETTING = {'rootless_node': ['steps on a rootless node'],
                       'moving_node': ['changed addresses', 'steps on a moved node']}
SPARE_HISTORIES = 3


def check_seeds(world, seeds, count, required):
    """Plays `count` of the seeds, and more of them while a required count is missing."""
    counts = collections.Counter()
    for number, seed in enumerate(seeds, 1):
        try:
            report = check_history(world, generate(seed), counts)
        except (Deadline, subprocess.TimeoutExpired) as error:
            raise Deadline(f'{error}\nreplay: {tool(world)} --seed {seed}') from error
        assert not report, f'history {seed}: {report}'
        missing = [name for name in required if not counts[name]]
        if number >= count and not missing:
            break
    print(f'history: {summary(counts)}', flush=True)
    assert not missing, f'the histories {seeds} had no {missing}'


def history_test(index, count, required):
    """Tests take turns at the seeds, so each has its own."""
    def test(world):
        first = int(os.environ['WEFT_FIRST_SEED']) * HISTORIES_PER_SEED + index
        check_seeds(world, range(first, first + (count + SPARE_HISTORIES) * TESTS, TESTS), count,
                    [*required, *REQUIRED_BY_SETTING[ALTERNATING_SETTINGS[first % 2]]])
    return test


test_images_equal_clean_builds_1 = history_test(0, 1, REQUIRED)
# The long histories are many tests and not one, because the runner runs them side by side and limits the time of each.
for index in range(1, TESTS):
    globals()[f'test_images_equal_clean_builds_in_more_histories_{index:02}'] = very_long(
        history_test(index, LONG_HISTORIES, REQUIRED_IN_LONG))

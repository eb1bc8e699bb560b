"""Plays one history, and shrinks it if it fails."""
import collections
import json
import shlex
import shutil

from histories.history_jobs import CleanBuilds
from histories.history_play import play
from histories.history_shrinking import shrink

SHRINK_SECONDS = 240
EVENTS_SHOWN_MAX = 12
# The histories of a run have the seeds from its own seed times this number on. The number is odd, so that the first history
# has the other one of ALTERNATING_SETTINGS with the next seed.
HISTORIES_PER_SEED = 1001


def tool(world):
    return f'Tests/EndToEnd/run-history --weft {shlex.quote(world.program)}'


def check_history(world, history, counts, shrink_seconds=SHRINK_SECONDS, **options):
    """Plays it, and returns the report of its failure or None."""
    clean = CleanBuilds(world.path('clean'))

    def play_candidate(candidate):
        try:
            return play(world, candidate, clean, collections.Counter())
        except Exception:
            # An error of another kind must not hide the failure that is being shrunk.
            return None

    try:
        if not (failure := play(world, history, clean, counts, **options)):
            return None
        short, failure = shrink(history, failure, play_candidate, shrink_seconds)
    finally:
        shutil.rmtree(clean.directory, ignore_errors=True)
    events = [f'  {json.dumps(event)}' for event in short['events']]
    replay = shlex.quote(json.dumps(short, separators=(',', ':')))
    return '\n'.join([f'the check {failure.check} fails after {len(events)} events:', *events[-EVENTS_SHOWN_MAX:], failure.text,
                      f'replay: {tool(world)} --replay {replay}'])


def summary(counts):
    others = ', '.join(f'{name} {count}' for name, count in sorted(counts.items()) if name not in ('builds', 'images'))
    return f'{counts["builds"]} builds with {counts["images"]} images equal clean builds ({others})'

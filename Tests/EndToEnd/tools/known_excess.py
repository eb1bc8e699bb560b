"""Where weft does more work than BuildKit, and why. No entry excuses a wrong image."""
import collections

from tools.catalog import RECIPES
from tools.package_server import MEASURES

# A certain excess is at most the work of a cold build, and the test fails if it does not occur. Any other depends on timing.
Excess = collections.namedtuple('Excess', 'tools events measures is_certain cause')
OVERWRITE = 'the later step overwrites a file of its writer, which then runs again'
SOURCE_CHANGES = ['second edit', 'new file', 'removed file', 'revert', 'cancelled', 'other branch', 'retry']
KNOWN = [
    # The writer of uv has a file of the later step only after it has run again for a new lock file.
    Excess(['uv'], SOURCE_CHANGES, ['steps'], True, OVERWRITE),
    Excess(['apt'], ['edit', *SOURCE_CHANGES], ['steps'], True, OVERWRITE),
    Excess(['dummy_main'], ['edit', *SOURCE_CHANGES], ['steps', 'compiles'], True, OVERWRITE),
    Excess(list(RECIPES), ['overlap'], MEASURES, False, 'a job gets an empty copy of the mount, or runs a step again'),
    Excess(list(RECIPES), ['after overlap'], MEASURES, False, "the job gets one of the overlap's copies, which are not merged"),
]


def known_excess(tool, event, measure):
    return next((entry for entry in KNOWN if tool in entry.tools and event in entry.events and measure in entry.measures), None)

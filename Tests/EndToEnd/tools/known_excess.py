"""Where weft does more work than BuildKit, and why. No entry excuses a wrong image."""
import collections

from tools.catalog import RECIPES
from tools.package_server import MEASURES

# A certain excess is at most the work of a cold build, and the test fails if it does not occur. Any other depends on timing.
Excess = collections.namedtuple('Excess', 'tools events measures is_certain cause')
OVERWRITE = 'the later step overwrites a file of its writer, which then runs again'
SOURCE_CHANGES = ['second edit', 'new file', 'removed file', 'revert', 'cancelled', 'other branch', 'retry']
KNOWN = []


def known_excess(tool, event, measure):
    return next((entry for entry in KNOWN if tool in entry.tools and event in entry.events and measure in entry.measures), None)

"""Where weft does more work than BuildKit, and why."""
import collections

# `tools` and `events` are separated by commas. An entry that `is_certain` must be needed wherever it applies.
Excess = collections.namedtuple('Excess', 'tools events measures cause is_certain')
KNOWN = []


def known_excess(tool, event, measure):
    return next((entry for entry in KNOWN if tool in entry.tools and event in entry.events and measure in entry.measures), None)

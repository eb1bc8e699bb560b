"""How much work an event may take: BuildKit's counts, which benchmarks/peers/real_tools.py has measured."""
import json
from pathlib import Path

from tools.events import HISTORY
from tools.package_server import MEASURES

# Tool → tree → event → the count of each of MEASURES, and whether the images were right.
FILE = Path(__file__).with_name('buildkit_counts.json')


def recorded():
    return json.loads(FILE.read_bytes())


def record(counts):
    """Writes one line for each event."""
    def text(value, indent):
        if 'is_right' in value:
            return json.dumps(value)
        lines = ',\n'.join(f'{indent}  {json.dumps(key)}: {text(each, indent + "  ")}' for key, each in value.items())
        return f'{{\n{lines}\n{indent}}}'

    FILE.write_text(text(counts, '') + '\n')


def limits(trees, tree, event):
    """Measure → its limit. `trees` are BuildKit's counts for one tool.

    Where BuildKit's image is wrong, it has skipped work that a right one needs. Each job may then do what BuildKit does for the
    revert, which edits one file, in a fresh checkout.
    """
    counts = trees[tree][event]
    jobs = 0 if counts['is_right'] else len(HISTORY[event].commits)
    return {measure: max(counts[measure], jobs * trees['fresh']['revert'][measure]) for measure in MEASURES}


def allowance(trees, setting, event, measure):
    """What weft may do beyond the limit, because steps share no directory. It never runs more steps."""
    counts = {name: each[measure] for name, each in trees['fresh'].items()}
    # One of the overlapping jobs may go to the other node, and start cold there.
    cold_node = counts['cold'] if setting.place == 'mesh' else 0
    return 0 if measure == 'steps' else {
        # What the cancelled step wrote was discarded.
        'retry': counts['cancelled'],
        'overlap': cold_node,
        # Where the two jobs conflict, only one's files are kept.
        'after overlap': counts['overlap'] // 2,
    }.get(event, 0)

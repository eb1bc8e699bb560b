"""Which steps of a build ran, and on which node."""
import re

from mesh_world import holders
from services import wait_until

from support.store_index import step_records


def says(word):
    """A RUN that prints `word` when it runs, and writes other bytes each time."""
    return f'RUN echo ran-{word}; cat /proc/sys/kernel/random/uuid > /{word}\n'


def ran(run):
    return sorted(re.findall(r' ran-(\S+)$', run.all, re.MULTILINE))


def only_on(mesh, node):
    """Flags of a build whose steps all go to `node`, which has heard of the steps that the others have."""
    for name, other in mesh.nodes.items():
        run = mesh.weft('mesh', 'drain', name, *['--undo'] * (name == node))
        assert run.code == 0, run
        for step in step_records(other.store) if name != node else []:
            wait_until(lambda name=name, step=step: name in holders(mesh, step, node), f'{node} heard of {step}')
    return mesh.flags(work={'here': 'never'})

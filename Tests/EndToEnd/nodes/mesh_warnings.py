"""A healthy mesh with default settings prints no warning, on its clients or on its nodes."""
import re
import subprocess

from mesh_faults import waits
from mesh_hostile import refused
from mesh_ledger import with_ledger
from world import RUN_SECONDS_MAX, finish, need


def test_clients_and_nodes_of_a_healthy_mesh_print_none(world):
    mesh = with_ledger(world, 'ab', voters='a')
    registry, node = mesh.registry(), mesh['a']
    # Until the ledger is initialized, a voter has a reason to warn.
    starts = {each: len(each.log) for each in mesh.nodes.values()}
    ours = waits(world, 3, 0)
    builds = [mesh.start_build(ours, f'--repo={registry.host}/{name}', '--insecure-registry', store=world.path(f'store-{name}'))
              for name in ('one', 'two')]
    for run in map(finish, builds):
        assert run.code == 0 and 'WARNING' not in run.all, run

    def ask_registry(scheme, *flags):
        subprocess.run([*mesh.inside('a'), need('curl'), *flags, f'{scheme}://127.0.0.1:5080/v2/'], capture_output=True,
                       timeout=RUN_SECONDS_MAX)

    def warnings():
        logs = ''.join(each.log[start:] for each, start in starts.items())
        return re.findall(r'^\S+ (?:warning|error) .*', logs, re.M)

    # Docker, skopeo and weft try HTTPS before plain HTTP.
    ask_registry('https')
    assert not any(node.refused('registry').values()) and not warnings(), warnings()
    with refused(node, 'nonsense', what='a request that is no HTTP', listener='registry'):
        ask_registry('http', '--request', '?')
    assert len(warnings()) == 1, warnings()

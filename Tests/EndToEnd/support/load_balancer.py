"""A TCP load balancer in front of a mesh's nodes."""
import subprocess

from mesh_world import CLIENT, NET, PORT, Mesh
from world import need

from support.capacity_world import OPEN, capacity

FRONT, FRONT_PORT = f'{NET}.200', 443
BALANCER = f'{FRONT}:{FRONT_PORT}'


def balance(mesh, backends, others='drop'):
    """Round robin in the kernel, as kube-proxy does it. `others` is the verdict on the client's direct connections."""
    nodes = ', '.join(node.address for node in mesh.nodes.values())
    turns = ', '.join(f'{number}: {mesh[name].address}' for number, name in enumerate(backends))
    target = f'numgen inc mod {len(backends)} map {{ {turns} }}'
    rules = f'''flush ruleset
        add table ip lb
        add chain ip lb wall {{ type filter hook output priority -200; }}
        add chain ip lb front {{ type nat hook output priority -100; }}
        add rule ip lb wall ip daddr {{ {nodes} }} tcp dport {PORT} {others}
        add rule ip lb front ip daddr {FRONT} tcp dport {FRONT_PORT} dnat to {target} : {PORT}
    '''
    subprocess.run([*mesh.inside(CLIENT), need('nft'), '-f', '-'], input=rules, text=True, check=True)


def fronted(world, fronts, workers, **options):
    """Nodes without slots for the load balancer, and workers with one each."""
    mesh = Mesh(world, workers + fronts, start=False, **options)
    for name, node in mesh.nodes.items():
        node.settings = {'capacity': capacity(int(name in workers)), 'metrics': OPEN}
    return mesh

"""Steps with cache mounts go where their cache is warm, whichever client warmed it, and caches outlive their nodes."""
import glob
import os

from mesh_world import CLIENT, Mesh
from services import wait_until
from support.stapel_world import ALLOWED, KEPT, served, stapel
from tiers import long, slow
from world import image, werf

COMMITS = 10
MOUNT = '--mount=type=cache,target=/kept'


def note(name):
    return f'cat /src/commit >> /kept/{name}'


def builds(world, name):
    """Node → the commits that ran there with the cache, as the step wrote them into it."""
    found = {}
    for path in glob.glob(world.path(f'nodes/*/caches/*/*/{name}')):
        with open(path) as file:
            # Each layer has the file as one run left it.
            node = path.split(os.sep)[-5]
            found[node] = max(found.get(node, []), list(map(int, file.read().split())), key=len)
    return found


@slow
def test_ten_commits_run_cold_only_once(world):
    """Each build has an empty store, and two clients take turns. The nodes have more slots than a build has steps."""
    capacity = {'slots': 8, 'memory': '1GiB', 'reserve': '1MiB'}
    mesh = Mesh(world, clients={CLIENT: 'default', 'other': 'default'}, capacity=capacity)
    _, base, repo = served(mesh)
    ours = world.project({
        'werf-giterminism.yaml': ALLOWED, 'src/commit': '\n',
        'unstaged': f'FROM {base}\nCOPY src /src\nRUN {MOUNT},id=unstaged {note("unstaged")}\n',
        'staged': f'FROM {base}\nCOPY src /src\nRUN {MOUNT},id=staged {note("staged")}\n',
        'werf.yaml': werf(
            image('unstaged', 'unstaged', staged=False), image('staged', 'staged', staged=True),
            stapel('stapel', base, git=[{'add': '/src', 'to': '/src', 'stageDependencies': {'install': ['commit']}}],
                   mount=[KEPT], shell={'install': note('stapel')}))})
    for number in range(COMMITS):
        ours.write({'src/commit': f'{number}\n'})
        ours.commit()
        flags = mesh.flags(client='other' if number % 2 else CLIENT, work={'here': 'never'})
        mesh.build(ours, *repo, mesh=flags, store=world.path(f'store-{number}'))
    for name in 'unstaged', 'staged', 'stapel':
        assert list(builds(world, name).values()) == [list(range(COMMITS))], (name, builds(world, name))


@long
def test_a_node_that_drains_or_stops_hands_its_caches_over(world):
    """No step depends on another, so only the handover can keep them warm. Each node gets the cache in turn."""
    mesh = Mesh(world)
    _, base, repo = served(mesh)
    ours = world.project({
        'werf.yaml': werf(image('app')), 'src/commit': '\n',
        'Dockerfile': f'FROM {base}\nCOPY src /src\nRUN {MOUNT} {note("app")}\n'})

    def build(number):
        ours.write({'src/commit': f'{number}\n'})
        ours.commit()
        run = mesh.build(ours, *repo, mesh=mesh.flags(work={'here': 'never'}), store=world.path(f'store-{number}'))
        node, = (node for node, commits in builds(world, 'app').items() if number in commits)
        assert builds(world, 'app')[node] == list(range(number + 1)), builds(world, 'app')
        assert f'cache mount /kept: {"warm" if number else "empty"}' in run.all, run
        return mesh[node]

    first = build(0)
    assert mesh.weft('mesh', 'drain', first.name).code == 0
    wait_until(lambda: 'cache mounts were handed over' in first.log, 'the handover of a drained node')
    second = build(1)
    assert second.stop() == 0
    third = build(2)
    assert mesh.weft('mesh', 'drain', first.name, '--undo').code == 0
    assert third.stop() == 0
    assert build(3) is first

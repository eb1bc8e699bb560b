"""A mesh in which not every node is a neighbor of every other: idle links close, and news still reaches all nodes."""
from mesh_nodes import numbers
from mesh_world import Mesh
from services import wait_until
from support.capacity_world import OPEN, capacity
from support.slot_jobs import assert_none_started_twice, finish_jobs, start_job
from tiers import long

NEIGHBORS_MAX = 6


@long
def test_idle_links_close_and_builds_open_them_again(world):
    mesh = Mesh(world, 'abcdefghij', capacity=capacity(1), metrics=OPEN)

    def most_accepted():
        return max(numbers(mesh, name)['weft_connections{listener="peers"}'] for name in mesh.nodes)

    wait_until(lambda: most_accepted() <= NEIGHBORS_MAX, 'only neighbors are connected', 120, pause=2)
    steps = 'COPY source /source\nARG N\nRUN echo $N > /n\n'
    finish_jobs(world, *[start_job(mesh, name, steps, count=3) for name in ('one', 'two', 'three')])
    assert_none_started_twice(mesh)
    mesh['j'].kill()
    mesh.wait_for_members(dict.fromkeys(mesh.nodes, 'alive') | {'j': 'dead'}, 90)

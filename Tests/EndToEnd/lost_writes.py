"""A command that ignores ENOSPC and exits with 0: its incomplete files never become a layer."""
import os
import subprocess

from full_disk import BALLAST, fill, small_disk
from images import push_shell
from tiers import quick
from world import busybox, image, werf

DISCARDED = 'almost no space left while the command ran'


def project_with(world, command):
    base = push_shell(world.registry(), busybox())
    return world.project({'Dockerfile': f'FROM {base}\nRUN {command}\n', 'werf.yaml': werf(image('app'))})


@quick
def test_a_result_from_a_full_disk_is_not_kept(world):
    """The disk has space again when the command ends."""
    place, store = small_disk(world)
    project = project_with(world, 'head -c 20000000 /dev/zero > /big; seq 1000 > /numbers; sleep 2; rm /big')
    fill(place, 12000)
    world.fails(project, 'build', store=store, says=DISCARDED)
    os.unlink(f'{place}/{BALLAST}')
    world.build(project, store=store)
    assert world.weft(project, 'run', 'app', '--', 'sh', '-c', 'wc -l < /numbers', store=store).output == '1000\n'


def test_a_disk_without_inodes_is_full(world):
    place, store = small_disk(world)
    subprocess.run(['mount', '-o', 'remount,nr_inodes=2000', place], check=True)
    project = project_with(world, 'mkdir /many; cd /many; seq 3000 | xargs touch 2>/dev/null; true')
    world.fails(project, 'build', store=store, says=DISCARDED)

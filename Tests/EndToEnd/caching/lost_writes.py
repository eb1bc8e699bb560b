"""A command that ignores ENOSPC and exits with 0: its incomplete files never become a layer."""
import os
import subprocess

from full_disk import BALLAST, fill, small_disk
from images import push_shell
from tiers import quick
from world import busybox, image, werf

DISCARDED = 'almost no space left while the command ran'
# Ends right after the first failure, so that a timed sample is unlikely to see the shortage.
CREATE_UNTIL_FAILURE = 'mkdir /many; cd /many; for name in $(seq 3000); do true > $name || break; done'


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


def check_inode_shortage(world, command):
    """`command` creates 3000 files in /many. Its result is kept only when the disk has the inodes for them."""
    place, store = small_disk(world)
    subprocess.run(['mount', '-o', 'remount,nr_inodes=2000', place], check=True)
    project = project_with(world, command)
    world.fails(project, 'build', store=store, says=[DISCARDED, 'df -i'])
    subprocess.run(['mount', '-o', 'remount,nr_inodes=20000', place], check=True)
    world.build(project, store=store)
    assert world.weft(project, 'run', 'app', '--', 'sh', '-c', 'ls /many | wc -l', store=store).output == '3000\n'


def test_a_disk_without_inodes_is_full(world):
    check_inode_shortage(world, 'mkdir /many; cd /many; seq 3000 | xargs touch 2>/dev/null; true')


def test_inodes_that_the_command_frees_do_not_hide_a_shortage(world):
    check_inode_shortage(world, f'mkdir /scratch; cd /scratch; touch $(seq 50); {CREATE_UNTIL_FAILURE}; rm -r /scratch')


def test_inodes_of_mount_points_do_not_hide_a_shortage(world):
    """weft deletes these 400 directories after the command, which is more than the margin."""
    mounts = ' '.join(f'--mount=type=tmpfs,target=/{number}{"/d" * 19}' for number in range(20))
    check_inode_shortage(world, f'{mounts} {CREATE_UNTIL_FAILURE}')

"""An ext4 image whose copy is the disk after a power cut."""
import contextlib
import os
import subprocess
import uuid
from pathlib import Path

from services import wait_until
from world import Skipped, need

from support.docker_world import SERIALS

DISK_BYTES = 1 << 30
BOOT_ID = '/proc/sys/kernel/random/boot_id'


def sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


class Disk:
    """ext4 on a loop device. It commits names and times every 5 s, and contents after 30 s: a new file that was not synced is
    empty after a power cut. A `sync` by another program of the host makes a cut harmless, so one pass proves little."""

    def __init__(self, world):
        self.world, self.place, self.image = world, world.path('disk'), world.path('disk.img')
        os.mkdir(self.place)
        with open(self.image, 'wb') as file:
            file.truncate(DISK_BYTES)
        subprocess.run([need('mkfs.ext4'), '-q', '-E', 'lazy_itable_init=1,lazy_journal_init=1', self.image], check=True)
        if problem := self.mount():
            raise Skipped(f'no loop device can be mounted: {problem}')
        self.store = f'{self.place}/store'
        self.boot_id = Path(world.path('boot_id'))
        self.boot_id.write_text(f'{uuid.uuid4()}\n')
        subprocess.run(['mount', '--bind', self.boot_id, BOOT_ID], check=True)
        # A user namespace can mount /proc only if this namespace has one in which no file is covered.
        os.mkdir(world.path('proc'))
        subprocess.run(['mount', '-t', 'proc', 'proc', world.path('proc')], check=True)

    def mount(self):
        """The error, if any."""
        done = subprocess.run(['mount', '-o', 'loop,noinit_itable', self.image, self.place], capture_output=True, text=True)
        return done.stderr.strip() if done.returncode else ''

    def sync(self):
        subprocess.run(['sync', '-f', self.place], check=True)

    def cut(self, is_written=lambda path: False):
        """An image of what a power cut would leave now. The kernel writes files back in any order: `is_written` chooses those
        that it has reached. They stay written for later cuts."""
        for parent, _, names in os.walk(self.place):
            for path in (Path(parent, name) for name in names):
                # A server or a node may still be removing its temporary files.
                with contextlib.suppress(FileNotFoundError):
                    if path.is_file() and not path.is_symlink() and is_written(path):
                        sync(path)
        # Commits the journal.
        Path(self.place, f'commit-{next(SERIALS)}').touch()
        sync(self.place)
        image, device = self.world.path(f'disk-{next(SERIALS)}.img'), os.stat(self.place).st_dev
        statistics = Path(f'/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat')

        def copies():
            """A copy during which the device was written is no state that a disk ever had."""
            before = statistics.read_text().split()
            subprocess.run(['cp', '--sparse=always', self.image, image], check=True)
            after = statistics.read_text().split()
            # Completed writes, and requests in flight (Documentation/block/stat.rst).
            return before[4] == after[4] and before[8] == after[8] == '0'

        wait_until(copies, 'an idle disk')
        return image

    def boot(self, image=None):
        """Another boot ID for this mount namespace, and `image` in place of the disk; without one, a clean reboot."""
        if not image:
            self.sync()
            image = self.cut()
        subprocess.run(['umount', '-l', self.place], check=True)
        os.unlink(self.image)
        self.image = image
        assert not (problem := self.mount()), problem
        self.boot_id.write_text(f'{uuid.uuid4()}\n')

    def lose_block(self, path):
        """Fills a block of the file with zeros behind the kernel's back, so that its inode stays as it is."""
        subprocess.run(['umount', self.place], check=True)
        request = f'zap_block -f /{path.relative_to(self.place)} 1'
        subprocess.run([need('debugfs'), '-w', '-R', request, self.image], check=True, capture_output=True)
        assert not (problem := self.mount()), problem

"""The download and the boot that a release saw when it wrote a fixture."""
import contextlib
import subprocess
from pathlib import Path

from support.disk_images import BOOT_ID
from support.file_server import Files

MOUNT = '--mount=source=src,target=/mounted'


class Download(Files):
    """A file with an ETag. The port is fixed, because the store finds a download by its URL."""

    def __init__(self, world):
        super().__init__(world, port=5002)
        self.body, self.headers = b'downloaded\n', {'ETag': '"1"'}


@contextlib.contextmanager
def recorded_boot(world):
    """Gives this mount namespace a boot ID that no host has. A mirror is valid only in the boot that wrote it."""
    Path(world.path('boot_id')).write_text('00000000-0000-4000-8000-000000000000\n')
    subprocess.run(['mount', '--bind', world.path('boot_id'), BOOT_ID], check=True)
    try:
        yield
    finally:
        subprocess.run(['umount', BOOT_ID], check=True)

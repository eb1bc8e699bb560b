"""Builds the images of cluster-config/container-images with the weft under test (Chart.md#images)."""
import shutil
from pathlib import Path

from images import HandMade

from support.debian_package import bootstrap, package
from support.programs import COMMAND_SECONDS_MAX, REPOSITORY

IMAGES = 'cluster-config/container-images'


def build_images(world, registry):
    """Pushes `weft/node:test` and `weft/client:test`. apt needs the host's network."""
    project = world.project({}, name='checkout')
    shutil.copytree(f'{REPOSITORY}/{IMAGES}', f'{project.folder}/{IMAGES}', ignore=shutil.ignore_patterns('packages'))
    project.commit()
    package(world, REPOSITORY, f'checkout/{IMAGES}/packages')
    debian = Path(bootstrap(world.path('debian.tar'), '--variant=minbase')).read_bytes()
    base = HandMade([debian], {'Env': ['PATH=/usr/sbin:/usr/bin:/sbin:/bin']}).push(registry, 'debian', 'test')
    world.weft(project, 'export', f'--dir={IMAGES}', f'--tag={registry.host}/weft/%image%:test', env={'BASE_IMAGE': base},
               timeout=COMMAND_SECONDS_MAX)

"""OCI layouts as named contexts."""
import json
from pathlib import Path

from images import HandMade, entry, shell_layer, tar
from world import busybox

from support.buildx_world import served
from support.docker_world import STAMP, Builder
from support.layer_formats import skopeo_copy

# Without its context `parent` is a stage that fails, and so never an image of docker.io.
PARENT = 'FROM scratch AS parent\nCOPY absent /\n'
ON_PARENT = f'{PARENT}FROM parent\n{STAMP}'
READS = f'{PARENT}FROM BASE\nCOPY --from=parent /mark /copied\nRUN --mount=from=parent,target=/in cp /in/mark /mounted\n'


class Layout:
    """Written by skopeo, from images that no registry has."""

    def __init__(self, world):
        self.path, self.source = Path(world.path('layout')), Path(world.path('layout-source'))
        self.source.mkdir()

    def add(self, tag, mark):
        """An image with a shell and the file /mark. Gives the digests of its layers."""
        image = HandMade([shell_layer(busybox()), tar([entry('mark', mark)])], {'WorkingDir': '/tmp'})
        for descriptor, data in zip([*image.layers, image.manifest['config']], [*image.blobs, image.config_bytes], strict=True):
            (self.source / descriptor['digest'].removeprefix('sha256:')).write_bytes(data)
        (self.source / 'manifest.json').write_text(json.dumps(image.manifest))
        skopeo_copy(f'dir:{self.source}', f'oci:{self.path}:{tag}')
        return [layer['digest'] for layer in image.layers]

    def digest(self, tag):
        return next(item['digest'] for item in json.loads((self.path / 'index.json').read_text())['manifests']
                    if tag in item.get('annotations', {}).values())

    def blob(self, digest):
        return self.path.joinpath('blobs', *digest.split(':'))

    def flag(self, suffix=''):
        return f'--build-context=parent=oci-layout://{self.path}{suffix}'


def both_builders(world):
    _, buildx = served(world)
    return Builder(world, buildx.registry), buildx

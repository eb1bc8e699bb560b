"""The compression of an image's layers, and skopeo to change it."""
import json
import subprocess

from images import sha256
from other_tools import checked
from world import need

ZSTD = '--compression=zstd'
OCI = 'application/vnd.oci.image.manifest.v1+json'
DOCKER = 'application/vnd.docker.distribution.manifest.v2+json'
LAYER_TYPES = {
    (DOCKER, 'application/vnd.docker.image.rootfs.diff.tar.gzip'): 'gzip',
    (OCI, 'application/vnd.oci.image.layer.v1.tar'): 'none',
    (OCI, 'application/vnd.oci.image.layer.v1.tar+gzip'): 'gzip',
    (OCI, 'application/vnd.oci.image.layer.v1.tar+zstd'): 'zstd'}


def formats(registry, repository, reference):
    """The format of each layer, after checking that its blob is in that format and holds the layer."""
    manifest, _ = registry.manifest(repository, reference)
    config = json.loads(registry.blob(repository, manifest['config']['digest']))
    found = [LAYER_TYPES[manifest['mediaType'], layer['mediaType']] for layer in manifest['layers']]
    assert (manifest['mediaType'] == OCI) == bool(set(found) - {'gzip'}) == ('oci' in manifest['config']['mediaType']), manifest
    for name, layer, diff_id in zip(found, manifest['layers'], config['rootfs']['diff_ids'], strict=True):
        blob = registry.blob(repository, layer['digest'])
        if name != 'none':
            assert blob.startswith({'gzip': b'\x1f\x8b', 'zstd': b'\x28\xb5\x2f\xfd'}[name]), layer
            blob = subprocess.run([need(name), '-dc'], input=blob, capture_output=True, check=True).stdout
        assert sha256(blob) == diff_id
    return found


def skopeo_copy(source, target):
    checked(need('skopeo'), 'copy', '--insecure-policy', '--src-tls-verify=false', '--dest-tls-verify=false', source, target)

"""Reads what Docker builds give back: provenance, blobs and files."""
import json
from urllib.parse import quote

from support.multiarch import HOST

SLSA = 'https://slsa.dev/provenance/v1'
# The last stage has a whiteout, an owner, a link and an empty directory.
FILES = ('FROM BASE\nCOPY gone /tree/\n'
         'RUN cd /tree && rm gone && echo kept > file && busybox chown 12:34 file && busybox chmod 640 file'
         ' && ln -s file link && mkdir -m 700 empty\n')


def provenance(registry, tag):
    """The statement of an index of one image, which must be about that image."""
    index, _ = registry.manifest('app', tag)
    assert index['mediaType'] == 'application/vnd.oci.image.index.v1+json', index
    image, attestation = index['manifests']
    assert attestation['platform'] == {'os': 'unknown', 'architecture': 'unknown'} and attestation['annotations'] == {
        'vnd.docker.reference.type': 'attestation-manifest', 'vnd.docker.reference.digest': image['digest']}, index
    manifest, _ = registry.manifest('app', attestation['digest'])
    [layer] = manifest['layers']
    assert manifest['subject']['digest'] == image['digest'] and layer['mediaType'] == 'application/vnd.in-toto+json', manifest
    statement = json.loads(registry.blob('app', layer['digest']))
    assert statement['predicateType'] == layer['annotations']['in-toto.io/predicate-type'] == SLSA, statement
    assert {'name': package_url(registry, 'app', tag), 'digest': digest_set(image['digest'])} in statement['subject'], statement
    return statement


def package_url(registry, repository, tag):
    return f'pkg:docker/{quote(registry.host)}/{repository}@{tag}?platform={quote(HOST, safe="")}'


def digest_set(digest):
    return dict([digest.split(':')])


def blobs(registry, repository, tag):
    return [layer['digest'] for layer in registry.manifest(repository, tag)[0]['layers']]

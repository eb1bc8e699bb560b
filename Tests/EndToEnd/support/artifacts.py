"""Signatures and SBOMs as cosign and ORAS push them."""
import json

from images import sha256
from services import MANIFEST_TYPES

OCI_MANIFEST, OCI_INDEX = 'application/vnd.oci.image.manifest.v1+json', 'application/vnd.oci.image.index.v1+json'


def descriptor(registry, repository, reference):
    """None if the manifest is missing."""
    status, headers, body = registry.request('GET', f'/v2/{repository}/manifests/{reference}', Accept=MANIFEST_TYPES)
    assert status in (200, 404), (reference, status, body)
    return {'mediaType': headers['Content-Type'], 'digest': sha256(body), 'size': len(body)} if status == 200 else None


def push_document(registry, repository, document, tag=None):
    data = json.dumps({'schemaVersion': 2, **document}).encode()
    registry.push_manifest(repository, tag or sha256(data), data, document['mediaType'])
    return sha256(data)


def push_blob(registry, repository, data, media_type):
    registry.push_blob(repository, data, sha256(data))
    return {'mediaType': media_type, 'digest': sha256(data), 'size': len(data)}


def push_artifact(registry, repository, text, tag=None, subject=None):
    """Returns the digest of its manifest."""
    document = {'mediaType': OCI_MANIFEST, 'config': push_blob(registry, repository, b'{}', 'application/vnd.oci.empty.v1+json'),
                'layers': [push_blob(registry, repository, text.encode(), 'text/plain')]}
    if subject:
        document.update(artifactType='text/plain', subject=descriptor(registry, repository, subject))
    return push_document(registry, repository, document, tag)


def referrer_tag(digest, suffix=''):
    return digest.replace(':', '-') + suffix


def index_of(registry, repository, digests):
    entries = [descriptor(registry, repository, digest) for digest in digests]
    return {'schemaVersion': 2, 'mediaType': OCI_INDEX, 'manifests': [entry for entry in entries if entry]}


def push_fallback(registry, repository, subject, referrers):
    """The list that clients keep in a registry without the referrers API."""
    return push_document(registry, repository, index_of(registry, repository, referrers), referrer_tag(subject))


def sign(registry, repository, digest):
    return push_artifact(registry, repository, f'signature of {digest}', referrer_tag(digest, '.sig'))

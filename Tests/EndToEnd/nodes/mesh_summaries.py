"""A client with an empty store learns published stages from the ledger, and reports what the registry has."""

import json
import os

from mesh_ledger import STAGE_TAG, with_ledger
from world import image, werf

IMAGES = 10
# Stages that a build reads from the registry to check the ledger's answers.
CHECKED = 4
FACTS = ('DockerTag', 'DockerImageID', 'DockerImageDigest', 'Size', 'Commit')


def facts(run):
    return {name: {key: value[key] for key in FACTS} for name, value in run.report['Images'].items()}


def rebuilt(run):
    return {name for name, value in run.report['Images'].items() if value['Rebuilt']}


def test_an_empty_store_reads_stages_from_the_ledger(world):
    mesh = with_ledger(world, 'a', 'a')
    registry = mesh.registry()
    reads = set()
    relay = mesh.relay(
        registry, lambda method, path: reads.add(path) if method == 'GET' and STAGE_TAG.search(path) else None
    )
    files = {f'{number}/word': f'{number}\n' for number in range(IMAGES)}
    files |= {f'{number}/Dockerfile': 'FROM scratch\nCOPY word /word\n' for number in range(IMAGES)}
    files['werf.yaml'] = werf(*(image(f'i{number}', context=str(number)) for number in range(IMAGES)))
    ours = world.project(files)

    def build(store, client=None):
        reads.clear()
        return mesh.build(
            ours, f'--repo={relay.host}/shop', '--insecure-registry', mesh=client, store=world.path(f'store-{store}')
        )

    published = facts(build('publisher'))
    assert (facts(build('empty')), len(reads)) == (published, CHECKED), reads
    assert (facts(build('empty')), reads) == (published, set())

    # A class that may not read the records asks the registry.
    mesh.ca('issue', 'client', 'guest=reader')
    guest = mesh.flags(client='guest', **{'class': 'reader'})
    assert (facts(build('guest', guest)), len(reads)) == (published, IMAGES), reads

    # The first build that misses the configs gives them to the voter again.
    for value in published.values():
        os.remove(f'{mesh["a"].store}/blobs/sha256/{value["DockerImageID"].removeprefix("sha256:")}')
    assert (facts(build('missing')), len(reads)) == (published, IMAGES), reads
    assert (facts(build('restored')), len(reads)) == (published, CHECKED), reads

    # The ledger still has both stages as tagged: the listing decides.
    registry.delete_manifest('shop', published['i8']['DockerImageDigest'])
    push(registry, published['i9']['DockerTag'] + '-rejected', registry.manifest('shop', published['i0']['DockerTag'])[0])
    replaced = build('replacing')
    assert rebuilt(replaced) == {'i8', 'i9'}, replaced
    published = facts(replaced)

    # A copy of the repo in another form.
    for value in published.values():
        value['DockerImageDigest'] = push(registry, value['DockerTag'], registry.manifest('shop', value['DockerTag'])[0])
    assert (facts(build('copied')), len(reads)) == (published, IMAGES), reads


def push(registry, tag, manifest):
    """The digest of the manifest in a layout that weft does not write."""
    body = json.dumps(manifest, indent=5).encode()
    status, headers, _ = registry.request('PUT', f'/v2/shop/manifests/{tag}', body, Content_Type=manifest['mediaType'])
    assert status == 201, status
    return headers['Docker-Content-Digest']

"""Bases that BuildKit reads and few tools write: nested indexes, entries without a platform, unpadded layers."""
import json

from images import MANIFEST_TYPE, HandMade, entry, sha256, shell_layer, tar
from world import busybox, image, werf

INDEX_TYPE = 'application/vnd.oci.image.index.v1+json'


def push(registry, document, tag=None):
    """The descriptor of a manifest or an index."""
    data = json.dumps(document).encode()
    registry.push_manifest('base', tag or sha256(data), data, document['mediaType'])
    return {'mediaType': document['mediaType'], 'size': len(data), 'digest': sha256(data)}


def marked(registry, mark, architecture='amd64'):
    """An image whose file /mark tells it from the others."""
    made = HandMade([tar([entry('mark', mark.encode())])], config={'Labels': {'mark': mark}})
    made.config['architecture'] = architecture
    made.push(registry, 'base', mark)
    return push(registry, made.manifest)


def index(registry, *entries, tag=None):
    return push(registry, {'schemaVersion': 2, 'mediaType': INDEX_TYPE, 'manifests': list(entries)}, tag)


def declared(descriptor, architecture):
    return {**descriptor, 'platform': {'os': 'linux', 'architecture': architecture}}


def project(world, registry, tags):
    files = {tag: f'FROM {registry.host}/base:{tag}\n' for tag in tags}
    return world.project({**files, 'werf.yaml': werf(*[image(tag, dockerfile=tag) for tag in tags])})


def test_indexes_give_the_image_of_the_platform(world):
    registry = world.registry()
    right, other, arm = marked(registry, 'right'), marked(registry, 'other'), marked(registry, 'arm', 'arm64')
    registry.push_blob('base', b'{}', sha256(b'{}'))
    signature = push(registry, {'schemaVersion': 2, 'mediaType': MANIFEST_TYPE, 'layers': [], 'config': {
        'mediaType': 'application/vnd.example.signature+json', 'size': 2, 'digest': sha256(b'{}')}})
    both = index(registry, declared(arm, 'arm64'), declared(right, 'amd64'))
    cases = {'nested': [declared(both, 'amd64')], 'deep': [index(registry, both)], 'bare': [right],
             'by-config': [signature, arm, right, other], 'declared-first': [other, declared(right, 'amd64')],
             'second-index': [index(registry, declared(arm, 'arm64')), both]}
    for tag, entries in cases.items():
        index(registry, *entries, tag=tag)
    built = world.build(project(world, registry, cases), '--repo', f'{registry.host}/shop').report['Images']
    marks = {tag: registry.config('shop', built[tag]['DockerTag'])['config']['Labels']['mark'] for tag in cases}
    assert marks == dict.fromkeys(cases, 'right'), marks


def test_indexes_without_an_image_of_the_platform(world):
    registry = world.registry()
    arm, power = marked(registry, 'arm', 'arm64'), marked(registry, 'power', 'ppc64le')
    index(registry, arm, declared(index(registry, declared(power, 'ppc64le')), 'amd64'), tag='foreign')
    index(registry, *[arm] * 33, tag='many')
    ours = project(world, registry, ['foreign', 'many'])
    world.fails(ours, 'build', 'foreign', says=['not available for linux/amd64', 'platforms: linux/ppc64le, linux/arm64.'])
    world.fails(ours, 'build', 'many', says=['32 nested indexes and entries without a platform'])


def test_a_layer_may_lack_its_padding_but_not_its_data(world):
    registry = world.registry()
    layer = tar([entry('mark', b'whole\n')])
    for tag, size in ('unpadded', 512 + 6), ('cut', 512 + 5):
        HandMade([shell_layer(busybox()), layer[:size]]).push(registry, 'base', tag)
    ours = project(world, registry, ['unpadded', 'cut'])
    assert world.weft(ours, 'run', 'unpadded', '--', 'cat', '/mark').output.endswith('whole\n')
    world.fails(ours, 'run', 'cut', '--', 'cat', '/mark', says=['Truncated'])


def test_the_os_version_and_features_of_a_base_are_kept(world):
    registry, base = world.registry(), HandMade([tar([entry('mark')])])
    own = {'os.version': '6.1', 'os.features': ['one']}
    base.config |= own
    base.push(registry, 'base', 'app')
    built = world.build(project(world, registry, ['app']), '--repo', f'{registry.host}/shop').report['Images']
    config = registry.config('shop', built['app']['DockerTag'])
    assert {key: config.get(key) for key in own} == own, config

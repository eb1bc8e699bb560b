"""`compression` and `imageSpec.manifest.annotations` of werf.yaml, and `imageSpec` of staged images."""
import json

from images import push_shell
from mesh_world import Mesh
from support.layer_formats import DOCKER, OCI, ZSTD, formats, skopeo_copy
from support.multiarch import PLATFORMS
from support.platform_projects import OCI_INDEX
from support.platform_projects import project as platforms_project
from support.thin_world import ThinClient
from support.upload_world import Site, assert_not_stored
from tiers import slow
from world import busybox, image, werf

TEXT = ''.join(f'line {number * number % 9973}\n' for number in range(20_000))
NOTES = {'com.example.build': '42', 'com.example.empty': ''}
NOTED = {'manifest': {'annotations': {**NOTES, 'com.example.build': 42}}}


def three(*images):
    return '# werf-version: 3\n' + werf(*images)


def tag_of(run, name='app'):
    return run.report['Images'][name]['DockerTag']


def manifest_of(registry, repository, reference):
    return registry.manifest(repository, reference)[0]


def config_of(registry, repository, reference):
    return json.loads(registry.blob(repository, manifest_of(registry, repository, reference)['config']['digest']))


def change(project, *images):
    project.write({'werf.yaml': three(*images)})
    project.commit()


def stapel(name, **keys):
    return '\n'.join(f'{key}: {json.dumps(value)}' for key, value in {'image': name, **keys}.items())


def test_another_format_is_another_image_of_the_same_layers(world):
    registry = world.registry()
    keys = {'from': push_shell(registry, busybox()), 'shell': {'install': 'head -c 9 /dev/urandom > /random'}}
    project, repo, seen = world.project({}), f'--repo={registry.host}/shop', []
    for number, (name, more) in enumerate([('zstd', {}), ('none', {}), ('gzip', {}), ('zstd', {'level': 22}), (None, {})]):
        change(project, stapel('app', **keys, **({'compression': {'format': name, **more}} if name else {})))
        tag = tag_of(world.build(project, repo, store=world.path(f'store-{number}')))
        assert set(formats(registry, 'shop', tag)) == {name or 'gzip'}
        seen.append((tag, config_of(registry, 'shop', tag)['rootfs']['diff_ids']))
    tags, layers = zip(*seen, strict=True)
    assert len(set(tags)) == 4 and tags[0] == tags[3], tags
    assert len(layers[0]) > 1 and all(each == layers[0] for each in layers)


@slow
def test_the_key_wins_over_the_flags_wherever_the_image_goes(world):
    registry = world.registry()
    wanted = {'plain': 'none', 'small': 'zstd', 'old': 'gzip'}
    empty = {f'empty-{name}': name for name in wanted.values()}
    scratches = [stapel(name, **{'from': 'scratch'}, compression={'format': value}) for name, value in empty.items()]
    project = world.project({
        'Dockerfile': f'FROM {push_shell(registry, busybox())}\nCOPY text /text\n', 'text': TEXT,
        'werf.yaml': three(*[image(name, compression={'format': value}) for name, value in wanted.items()], image('free'),
                           *scratches)})
    expected = {**{name: [value] * 2 for name, value in wanted.items()}, **{name: [value] for name, value in empty.items()}}
    for place, flags in (('local', []), ('copied', ['--secondary-repo=:local']), ('remote', [])):
        flags += [] if place == 'local' else [f'--repo={registry.host}/{place}']
        run = world.build(project, ZSTD, *flags, f'--final-repo={registry.host}/final-{place}')
        world.weft(project, 'export', ZSTD, *flags, f'--tag={registry.host}/out-{place}:%image%')
        for name, layers in expected.items():
            assert formats(registry, f'final-{place}', tag_of(run, name)) == layers, (place, name)
            assert formats(registry, f'out-{place}', name) == layers, (place, name)
            assert not config_of(registry, f'out-{place}', name)['config'].get('Labels')
        assert formats(registry, f'out-{place}', 'free') == ['zstd'] * 2
    # The store now has the layers in all formats.
    world.weft(project, 'export', 'free', f'--tag={registry.host}/out:free')
    assert formats(registry, 'out', 'free') == ['gzip'] * 2
    world.weft(project, 'export', 'plain', f'--output=oci:{world.path("layout")}:x')
    skopeo_copy(f'oci:{world.path("layout")}:x', f'docker-archive:{world.path("plain.tar")}')
    world.weft(project, 'export', 'small',
               f'--output=type=registry,name={registry.host}/out:forced,compression=gzip,force-compression=true')
    assert formats(registry, 'out', 'forced') == ['gzip'] * 2


@slow
def test_the_level_is_that_of_the_key(world):
    registry = world.registry()
    project = world.project({'Dockerfile': 'FROM scratch\nCOPY text /text\n', 'text': TEXT})

    def size(name, level):
        change(project, image('app', compression={'format': name, 'level': level}))
        tag = tag_of(world.build(project, f'--repo={registry.host}/{name}-{level}', '--compression-level=3'))
        assert formats(registry, f'{name}-{level}', tag) == [name]
        return manifest_of(registry, f'{name}-{level}', tag)['layers'][0]['size']
    assert size('gzip', 0) > len(TEXT) > size('gzip', 1) > size('gzip', 9)
    assert size('zstd', 1) > size('zstd', 22)


def test_an_image_on_top_inherits_neither_key(world):
    registry = world.registry()
    base = stapel('base', **{'from': push_shell(registry, busybox())}, compression={'format': 'none'}, imageSpec=NOTED)
    top = {'from': 'base', 'shell': {'install': 'echo top > /top'}}
    old = stapel('old', **top, compression={'format': 'gzip'})
    project = world.project({'werf.yaml': three(base, stapel('top', **top), old)})
    repo = f'--repo={registry.host}/shop'
    run = world.build(project, repo)
    assert manifest_of(registry, 'shop', tag_of(run, 'base'))['annotations'] == NOTES
    assert formats(registry, 'shop', tag_of(run, 'top')) == ['none', 'gzip']
    assert 'annotations' not in manifest_of(registry, 'shop', tag_of(run, 'top'))
    assert formats(registry, 'shop', tag_of(run, 'old')) == ['gzip', 'gzip']
    world.weft(project, 'export', 'top', repo, ZSTD, f'--tag={registry.host}/out:top')
    assert formats(registry, 'out', 'top') == ['zstd', 'zstd']
    run = world.weft(project, 'run', 'top', repo, '--log-quiet', '--', 'cat', '/top', store=world.path('other'))
    assert run.output == 'top\n'


def test_each_platform_and_the_index_get_the_annotations(world):
    registry = world.registry()
    project = platforms_project(world, image('app', platform=list(PLATFORMS), imageSpec=NOTED, compression={'format': 'zstd'}),
                                image('one', imageSpec=NOTED), image('bare'))
    repo = f'--repo={registry.host}/shop'
    run = world.build(project, repo, f'--final-repo={registry.host}/final', '--add-custom-tag=%image%')
    world.weft(project, 'export', repo, f'--tag={registry.host}/out:%image%', store=world.path('other'))
    for repository, tag in (('shop', tag_of(run)), ('final', tag_of(run)), ('final', 'app'), ('out', 'app')):
        index = manifest_of(registry, repository, tag)
        assert (index['mediaType'], index['annotations'], len(index['manifests'])) == (OCI_INDEX, NOTES, len(PLATFORMS))
        for entry in index['manifests']:
            assert 'annotations' not in entry and formats(registry, repository, entry['digest']) == ['zstd']
            assert manifest_of(registry, repository, entry['digest'])['annotations'] == NOTES
    for repository in ('final', 'out'):
        one, bare = manifest_of(registry, repository, 'one'), manifest_of(registry, repository, 'bare')
        assert (one['mediaType'], one['annotations'], bare['mediaType']) == (OCI, NOTES, DOCKER)
    world.weft(project, 'export', 'one', repo, f'--output=oci:{world.path("layout")}:x')
    skopeo_copy(f'oci:{world.path("layout")}:x', f'docker://{registry.host}/out:layout')
    assert manifest_of(registry, 'out', 'layout')['annotations'] == NOTES
    change(project, image('one', imageSpec={'manifest': {'annotations': {'a': 'b'}}}))
    assert manifest_of(registry, 'shop', tag_of(world.build(project, repo), 'one'))['annotations'] == {'a': 'b'}
    world.fails(project, 'build', says=['imageSpec.manifest.annotations requires a registry', '--repo'])


@slow
def test_a_node_converts_and_uploads_for_a_thin_client(world):
    site = Site(world)
    site.start({})
    client = ThinClient(world, site.mesh).configure(site.mesh)
    for name in ('zstd', 'none'):
        project = client.checkout(site.project(compression={'format': name}, imageSpec=NOTED))
        tag = tag_of(client.build(project, f'--repo={site.host}/{name}', '--insecure-registry'))
        assert formats(site.registry, name, tag) == [name] * 3
        assert [site.uploaders(layer, name) for layer in site.layers(name, tag)] == [['a']] * 3
        assert manifest_of(site.registry, name, tag)['annotations'] == NOTES
    assert_not_stored(client.store)


@slow
def test_nodes_build_on_converted_images(world):
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    below = {'from': push_shell(registry, busybox()), 'shell': {'install': 'echo below > /below'}}
    project, flags = world.project({}), [f'--repo={registry.host}/shop', '--insecure-registry']
    change(project, stapel('base', **below, compression={'format': 'none'}))
    mesh.build(project, *flags)
    top = {'from': 'base', 'shell': {'install': 'cp /below /top'}}
    change(project, stapel('base', **below, compression={'format': 'none'}), stapel('top', **top),
           stapel('small', **top, compression={'format': 'zstd'}))
    run = mesh.build(project, *flags)
    assert formats(registry, 'shop', tag_of(run, 'top')) == ['none', 'none', 'gzip']
    assert formats(registry, 'shop', tag_of(run, 'small')) == ['zstd'] * 3


def test_a_spec_ends_a_staged_image(world):
    registry = world.registry()
    base = push_shell(registry, busybox())

    def staged(name, **more):
        return image(name, staged=True, imageSpec={'config': {'env': {'NAME': name}, 'removeEnv': ['TOKEN']}}, **more)
    dependency = [{'image': 'one', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}]
    text = three(staged('one', target='shared'), staged('two', target='shared'), staged('alias', target='alias'),
                 staged('bare', target='bare'), image('top', 'Top', staged=True, dependencies=dependency))
    project = world.project({
        'Dockerfile': f'FROM {base} AS shared\nENV TOKEN=x\nRUN echo 1 > /1\nFROM shared AS alias\nFROM {base} AS bare\n',
        'Top': 'ARG BASE\nFROM $BASE\nRUN echo $NAME$TOKEN > /seen\n',
        'werf.yaml': text.replace('project: shop\n', 'project: shop\nbuild: {imageSpec: {author: all}}\n')})
    repo = f'--repo={registry.host}/shop'
    for view in ('graph', 'digests', 'plan'):
        world.weft(project, 'explain', view, repo)
    run = world.build(project, repo)
    for name, entry in run.report['Images'].items():
        config = config_of(registry, 'shop', entry['DockerTag'])
        if '/stage' in name:
            assert 'author' not in config and 'TOKEN=x' in config['config']['Env'], name
            continue
        assert config['author'] == 'all' and 'imageSpec' in [stage['Name'] for stage in entry['Stages']], name
        variables = [pair for pair in config['config']['Env'] if pair.startswith(('NAME=', 'TOKEN='))]
        assert variables == ['NAME=' + name.replace('top', 'one')]
    assert {'one', 'two', 'alias', 'bare', 'top'} <= set(run.report['Images'])
    assert world.weft(project, 'run', 'top', repo, '--log-quiet', '--', 'cat', '/seen').output == 'one\n'
    again = world.build(project, repo, store=world.path('other'))
    assert not any(entry['Rebuilt'] for entry in again.report['Images'].values())
    assert 'imageSpec' in world.weft(project, 'explain', 'digests', 'bare', repo).output

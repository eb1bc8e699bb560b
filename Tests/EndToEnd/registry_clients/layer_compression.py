"""--compression and --compression-level: what the registry gets, and that other tools pull and run it."""
import os

from images import push_shell
from other_tools import Docker, checked
from support.layer_formats import ZSTD, formats, skopeo_copy
from support.multiarch import PLATFORMS
from support.platform_projects import OCI_INDEX
from support.platform_projects import project as platforms_project
from support.thin_world import ThinClient
from support.upload_world import Site, assert_not_stored
from tiers import long, slow
from world import busybox, image, need, werf

TEXT = ''.join(f'line {number * number % 9973}\n' for number in range(20_000))


def tag_of(run):
    return run.report['Images']['app']['DockerTag']


def last_layer(registry, repository, tag):
    return registry.manifest(repository, tag)[0]['layers'][-1]


def shop(world, registry, **more):
    dockerfile = f'FROM {push_shell(registry, busybox())}\nCOPY text /text\n'
    return world.project({'Dockerfile': dockerfile, 'text': TEXT, 'werf.yaml': werf(image('app', **more))})


def copy_only(world):
    return world.project({'Dockerfile': 'FROM scratch\nCOPY text /text\n', 'text': TEXT, 'werf.yaml': werf(image('app'))})


def test_each_setting_has_its_blob_whatever_the_store_has(world):
    registry = world.registry()
    project = shop(world, registry)
    digests = set()

    def build(repo, *flags, **options):
        tag = tag_of(world.build(project, f'--repo={registry.host}/{repo}', *flags, **options))
        digests.add(tag.partition('-')[0])
        return formats(registry, repo, tag), last_layer(registry, repo, tag)
    zstd, high = build('zstd', ZSTD, '--add-custom-tag=custom'), build('high', '--compression-level=9')
    standard = build('standard')
    assert (zstd[0], high[0], standard[0]) == (['gzip', 'zstd'], ['gzip', 'gzip'], ['gzip', 'gzip'])
    assert formats(registry, 'zstd', 'custom') == zstd[0]
    assert standard == build('fresh', store=world.path('fresh'))
    highest = build('highest', env={'WERF_COMPRESSION': 'zstd', 'WERF_COMPRESSION_LEVEL': '19'})
    assert high[1]['size'] < standard[1]['size'] and highest[1]['size'] < zstd[1]['size'] and highest[0] == zstd[0]
    assert build('plain', '--compression=none')[0] == ['gzip', 'none']
    assert len(digests) == 1


@slow
def test_stages_of_both_formats_make_an_image_that_others_run(world):
    registry = world.registry()
    project, repo = shop(world, registry, staged=True), f'--repo={registry.host}/shop'
    first = tag_of(world.build(project, repo, ZSTD))
    assert tag_of(world.build(project, repo, store=world.path('other'))) == first
    # The last COPY gives the very layer that the store has just pulled as zstd.
    with open(f'{project.folder}/Dockerfile', 'a') as file:
        file.write('RUN tail -n 1 /text > /last && rm /text\nCOPY text /text\n')
    project.commit()
    tag = tag_of(world.build(project, repo, f'--final-repo={registry.host}/final', store=world.path('other')))
    assert formats(registry, 'shop', tag) == formats(registry, 'final', tag) == ['gzip', 'zstd', 'gzip', 'gzip']
    name = f'{registry.host}/shop:{tag}'
    skopeo_copy(f'docker://{name}', f'oci:{world.path("layout")}:x')
    buildah = [need('buildah'), '--root', world.path('buildah'), '--runroot', world.path('buildah-run'), '--storage-driver=vfs']
    environment = {**os.environ, 'BUILDAH_ISOLATION': 'chroot', 'TMPDIR': world.folder}
    container = checked(*buildah, 'from', '--ulimit=nofile=1024:1024', '--ulimit=nproc=1024:1024', '--tls-verify=false', name,
                        env=environment).strip()
    assert checked(*buildah, 'run', container, '--', 'cat', '/last', env=environment) == TEXT.splitlines(keepends=True)[-1]
    for wanted in ('gzip', 'zstd'):
        world.weft(project, 'export', repo, f'--compression={wanted}', f'--tag={registry.host}/out:{wanted}',
                   store=world.path(wanted))
        assert formats(registry, 'out', wanted) == [wanted] * 4


def test_local_stages_are_compressed_when_they_leave(world):
    registry = world.registry()
    project = shop(world, registry)
    tag = tag_of(world.build(project, ZSTD, f'--final-repo={registry.host}/final'))
    assert tag_of(world.build(project, ZSTD, f'--repo={registry.host}/shop', '--secondary-repo=:local')) == tag
    assert formats(registry, 'shop', tag) == formats(registry, 'final', tag) == ['zstd', 'zstd']
    world.weft(project, 'export', f'--tag={registry.host}/out:standard')
    assert formats(registry, 'out', 'standard') == ['gzip', 'gzip']
    assert registry.manifest('out', 'standard')[0]['layers'][0] == registry.manifest('base', '1')[0]['layers'][0]
    layout = world.path('layout')
    world.weft(project, 'export', ZSTD, f'--output=oci:{layout}:x')
    skopeo_copy(f'oci:{layout}:x', f'docker://{registry.host}/out:x')
    assert formats(registry, 'out', 'x') == ['zstd', 'zstd']


def test_an_index_of_zstd_images_is_in_oci_form(world):
    registry = world.registry()
    project, repo = platforms_project(world), f'--repo={registry.host}/shop'
    tag = tag_of(world.build(project, repo, ZSTD))
    index, digest = registry.manifest('shop', tag)
    assert index['mediaType'] == OCI_INDEX
    assert [formats(registry, 'shop', entry['digest']) for entry in index['manifests']] == [['zstd']] * len(PLATFORMS)
    world.build(project, repo, store=world.path('other'))
    assert registry.manifest('shop', tag)[1] == digest


def test_bad_values(world):
    project = copy_only(world)
    world.fails(project, 'build', '--compression=xz', says='--compression=xz: must be gzip, zstd or none')
    world.fails(project, 'build', '--compression=none', '--compression-level=1', says='the format none has no level')
    world.fails(project, 'build', '--compression-level', '-1',
                says='--compression-level=-1: must be an integer from 0 to 9 for gzip')
    world.fails(project, 'export', ZSTD, f'--output=oci:{world.path("layout")}', env={'WERF_COMPRESSION_LEVEL': '23'},
                says='--compression-level=23: must be an integer from 1 to 22 for zstd')


def test_a_node_compresses_and_uploads_for_a_thin_client(world):
    site = Site(world)
    site.start({})
    client = ThinClient(world, site.mesh).configure(site.mesh)
    project = client.checkout(site.project())
    for repo, flags in (('zstd', [ZSTD]), ('gzip', [])):
        run = client.build(project, f'--repo={site.host}/{repo}', '--insecure-registry', *flags)
        assert formats(site.registry, repo, tag_of(run)) == [repo] * 3
        assert [site.uploaders(layer, repo) for layer in site.layers(repo, tag_of(run))] == [['a']] * 3
    assert_not_stored(client.store)


@long
def test_any_docker_runs_gzip_of_a_high_level(world):
    docker, registry = Docker(world), world.registry()
    project = shop(world, registry)
    project.write({'text': TEXT * 12})
    project.commit()
    tag = tag_of(world.build(project, f'--repo={registry.host}/shop', '--compression-level=9'))
    world.services.append(docker)
    docker.start()
    assert docker('run', '--rm', '--network=none', f'{registry.host}/shop:{tag}', 'cat', '/text') == TEXT * 12

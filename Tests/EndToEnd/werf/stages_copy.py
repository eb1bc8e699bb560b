"""`weft stages copy` between real registries and archives."""
import io
import json
import os
import tarfile

from images import HandMade, entry, sha256, tar
from mesh_ledger import with_ledger
from support.repo_cleanup_world import STAGE, Shop, alias, built_tag, check_whole, config
from tiers import slow
from world import image

PLATFORMS = ['linux/amd64', 'linux/arm64']
FILES = {'Dockerfile.staged': 'FROM scratch\nCOPY base /base\nCOPY version /version\nENV READY=yes\n', 'base': 'base',
         'werf.yaml': config(image('app', platform=PLATFORMS), image('steps', 'Dockerfile.staged', staged=True))}


def stages(registry, repository):
    return {tag: digest for tag, digest in registry.digests(repository).items() if STAGE.fullmatch(tag)}


def copy(shop, source, target, *flags, **options):
    return shop.world.weft(shop.project, 'stages', 'copy', f'--from={source}', f'--to={target}', *flags, **options)


def check_builds_nothing(shop, repo):
    run = shop.world.build(shop.project, f'--repo={repo}', store=shop.world.path('new-store'))
    assert not any(built['Rebuilt'] for built in run.report['Images'].values()), run


def members(data):
    with tarfile.open(fileobj=io.BytesIO(data), mode='r:gz') as archive:
        return {member.name: archive.extractfile(member).read() for member in archive if member.isfile()}


def packed(files):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode='w:gz') as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return data.getvalue()


@slow
def test_between_registries(world):
    shop, other = Shop(world, {**FILES, 'werf.yaml': '# werf-version: 3\n' + FILES['werf.yaml']}), world.registry()
    old = built_tag(shop.build())
    shop.commit()
    report = world.path('report.json')
    world.weft(shop.project, 'build', f'--repo={shop.repo}', '--save-build-report', f'--build-report-path={report}')
    rejected, taken = (f'{letter * 56}-1700000000000' for letter in 'ab')
    HandMade([tar([])]).push(shop.registry, 'shop', rejected)
    alias(shop.registry, rejected, rejected + '-rejected')
    wanted = {tag: digest for tag, digest in stages(shop.registry, 'shop').items() if tag != rejected}

    run = copy(shop, f'docker://{shop.repo}', f'{other.host}/all', store=world.path('copying-store'))
    assert other.digests('all') == wanted and f'{len(wanted)} copied' in run.output, run
    check_whole(other, 'all')
    check_builds_nothing(shop, f'{other.host}/all')

    for name, flags in [('built', []), ('reported', ['--use-build-report', f'--build-report-path={report}'])]:
        copy(shop, shop.repo, f'{other.host}/{name}', '--all=false', *flags)
        assert old not in other.tags(name) and other.digests(name).items() < wanted.items()
        check_builds_nothing(shop, f'{other.host}/{name}')

    HandMade([tar([entry('a')])]).push(shop.registry, 'shop', taken)
    HandMade([tar([entry('b')])]).push(other, 'built', taken)
    held = other.digests('built')[taken]
    world.fails(shop.project, 'stages', 'copy', f'--from={shop.repo}', f'--to={other.host}/built', says=[taken, 'another image'])
    assert stages(other, 'built') == {**wanted, taken: held}


def test_through_an_archive(world):
    shop, other, path = Shop(world, FILES), world.registry(), world.path('stages.tar.gz')
    index = built_tag(shop.build())
    wanted = stages(shop.registry, 'shop')
    copy(shop, shop.repo, f'archive:{path}')
    copy(shop, f'archive:{path}', f'{other.host}/exact', store=world.path('other-store'))
    assert other.digests('exact') == wanted
    check_whole(other, 'exact')
    assert f'0 copied, {len(wanted)} already' in copy(shop, f'archive:{path}', f'{other.host}/exact').output

    # This is what werf's reader needs, and what its writer gives.
    with open(path, 'rb') as file:
        whole = file.read()
    inner = {name: members(data) for name, data in members(whole).items()}
    assert set(inner) == {f'stages/{tag}.tar.gz' for tag in wanted}
    assert next(iter(inner[f'stages/{index}.tar.gz'])) == 'oci-layout'
    for files in inner.values():
        if files.pop('weft-manifest.json', None):
            [listed] = json.loads(files['manifest.json'])
            assert sha256(files[listed['Config']]) == listed['Config'] and set(listed['Layers']) <= set(files)

    def restores(data, repository):
        with open(path, 'wb') as file:
            file.write(data)
        return 'stages', 'copy', f'--from=archive:{path}', f'--to={other.host}/{repository}'

    world.weft(shop.project, *restores(packed({name: packed(files) for name, files in inner.items()}), 'werf'))
    check_whole(other, 'werf')
    check_builds_nothing(shop, f'{other.host}/werf')

    for data in [whole[:-9], whole[:len(whole) // 2], b'text' * 200, packed({'stages/latest.tar.gz': packed({})})]:
        world.fails(shop.project, *restores(data, 'damaged'), says="can't read the archive")
    assert not other.tags('damaged')
    os.remove(path)
    world.fails(shop.project, 'stages', 'copy', f'--from={other.host}/absent', f'--to=archive:{path}', says='absent')
    assert not os.path.exists(path)


def test_addresses_that_are_refused(world):
    project = Shop(world).project
    for source, target, says in [('archive:a', 'archive:b', 'both archives'), ('archive:', 'localhost:1/a', 'path'),
                                 ('localhost:1/a', 'docker://localhost:1/a', 'the same repo'), (':local', 'archive:a', '--from')]:
        world.fails(project, 'stages', 'copy', f'--from={source}', f'--to={target}', says=says)


@slow
def test_a_repo_with_a_ledger_takes_copies_only_through_it(world):
    mesh = with_ledger(world, 'a', 'a')
    registry = mesh.registry()
    project = world.project({'werf.yaml': config(), 'Dockerfile': 'FROM scratch\nCOPY version /version\n', 'version': '0'})
    world.variables['WERF_INSECURE_REGISTRY'] = '1'
    words = ['stages', 'copy', f'--from={registry.host}/shop', f'--to={registry.host}/copy']
    first = built_tag(mesh.build(project, f'--repo={registry.host}/shop'))
    world.weft(project, *words, *mesh.flags())
    assert first in registry.tags('copy') and any(tag.startswith('weft-ledger-') for tag in registry.tags('copy'))
    project.write({'version': '1'})
    project.commit()
    second = built_tag(mesh.build(project, f'--repo={registry.host}/shop'))
    world.fails(project, *words, '--mesh=none', says='belongs to a mesh')
    assert second not in registry.tags('copy')
    world.weft(project, *words, '--all=false', *mesh.flags())
    assert not mesh.build(project, f'--repo={registry.host}/copy').report['Images']['app']['Rebuilt']

"""Each platform is a chain of its own: precedence, bases, cross builds, Stapel, and the check before a build."""
import json
import os

from images import files
from support.multiarch import FOREIGN, HOST, MACHINE, PLATFORMS, base_image, index_entries, platform_of, push_base, push_index
from support.stapel_world import sha, stapel, tag
from tiers import quick, slow
from world import image, werf

BOTH = f'--platform={HOST},{FOREIGN}'
CROSS = '''FROM --platform=$BUILDPLATFORM {base} AS build
RUN uname -m > /machine && cat /proc/sys/kernel/random/uuid > /once
ARG TARGETPLATFORM BUILDPLATFORM
RUN echo $TARGETPLATFORM on $BUILDPLATFORM > /arguments
FROM {base}
COPY --from=build /machine /once /arguments /
'''


def contents(registry, run, name='app'):
    """Platform → path → hash of each file."""
    return {platform: {path: item[-1] for path, item in files(registry, 'shop', digest).items()}
            for platform, digest in index_entries(registry, 'shop', tag(run, name)).items()}


def without_qemu(world):
    os.makedirs(world.path('no-qemu'), exist_ok=True)
    return {'WEFT_QEMU_PATH': world.path('no-qemu')}


def stage_tags(registry):
    return [name for name in registry.tags('shop') if len(name) == 70]


def test_the_flag_goes_before_the_image_and_the_image_before_the_project(world):
    registry = world.registry()
    config = werf(image('app'), image('own', platform=['linux/i386'])).replace(
        'project: shop\n', 'project: shop\nbuild: {platform: [linux/aarch64, linux/arm, linux/arm64/v8]}\n')
    project = world.project({'werf.yaml': config, 'Dockerfile': 'FROM scratch\nCOPY a /a\n', 'a': 'a'})
    repo = f'--repo={registry.host}/shop'
    run = world.build(project, repo, env=without_qemu(world))
    entries = index_entries(registry, 'shop', tag(run))
    assert list(entries) == ['linux/arm/v7', 'linux/arm64'], entries
    assert [platform_of(registry.config('shop', digest)) for digest in entries.values()] == list(entries)
    assert platform_of(registry.config('shop', tag(run, 'own'))) == 'linux/386'
    assert 'app [linux/arm64]' in run.all and 'own [linux/386]' in run.all, run

    for arguments, variables in [(['--platform=local'], {}), ([], {'DOCKER_DEFAULT_PLATFORM': HOST})]:
        run = world.build(project, repo, *arguments, env=variables)
        assert [platform_of(registry.config('shop', tag(run, name))) for name in ('app', 'own')] == [HOST, HOST]
        assert '[linux/' not in run.all, run
    world.fails(project, 'build', '--platform=windows/amd64', says=['werf.yaml:', 'windows/amd64', 'Linux only'])


@quick
def test_a_cross_build_runs_natively_and_once_and_needs_no_emulator(world):
    registry = world.registry()
    project = world.project({'werf.yaml': werf(image('app', platform=PLATFORMS),
                                               image('staged', platform=PLATFORMS, staged=True, cacheVersion='s')),
                             'Dockerfile': CROSS.format(base=push_base(registry))})
    run = world.build(project, f'--repo={registry.host}/shop', env=without_qemu(world))
    for name in ('app', 'staged'):
        found = contents(registry, run, name)
        assert sorted(found) == sorted(PLATFORMS)
        for platform, paths in found.items():
            assert paths['platform'] == sha(f'{platform}\n')
            assert paths['machine'] == sha(f'{MACHINE[HOST]}\n')
            assert paths['arguments'] == sha(f'{platform} on {HOST}\n')
        assert len({paths['once'] for paths in found.values()}) == 1, f'{name}: the shared RUN ran more than once'


def test_a_chain_has_the_same_tags_alone_and_beside_others(world):
    registry = world.registry()
    project = world.project({'werf.yaml': werf(image('app', staged=True)),
                             'Dockerfile': f'FROM {push_base(registry)}\nRUN uname -m > /machine\n'})
    repo = f'--repo={registry.host}/shop'
    alone = {platform: world.build(project, repo, f'--platform={platform}') for platform in (HOST, FOREIGN)}
    before = stage_tags(registry)
    run = world.build(project, repo, BOTH)
    assert stage_tags(registry) == before
    assert index_entries(registry, 'shop', tag(run)) == {
        platform: registry.manifest('shop', tag(built))[1] for platform, built in alone.items()}


def test_images_take_the_same_platform_of_each_other(world):
    registry = world.registry()
    base = push_base(registry)
    write = 'cat /platform > /written; uname -m > /machine'
    imports = [{'image': 'source', 'add': '/written', 'to': '/own', 'after': 'install'},
               {'from': base, 'add': '/platform', 'to': '/external', 'after': 'install'}]
    project = world.project({
        'werf.yaml': werf(
            stapel('source', base, shell={'install': write}),
            stapel('child', 'source', **{'import': imports}, git=[{'add': '/Dockerfile', 'to': '/Dockerfile'}]),
            image('app', dependencies=[{'image': 'child', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}],
                  imageSpec={'author': 'shop'})),
        'Dockerfile': f'ARG BASE\nFROM $BASE\nCOPY --from={base} /platform /copied\n'})
    arguments = [f'--repo={registry.host}/shop', BOTH]
    run = world.build(project, *arguments)
    for platform, paths in contents(registry, run).items():
        assert {paths[name] for name in ('platform', 'written', 'own', 'external', 'copied')} == {sha(f'{platform}\n')}
        assert paths['machine'] == sha(f'{MACHINE[platform]}\n')
    assert len([name for name in registry.tags('shop') if name.startswith('import-metadata-')]) == 4
    before = stage_tags(registry)
    assert tag(world.build(project, *arguments, store=world.path('empty'))) == tag(run)
    assert stage_tags(registry) == before


def test_an_import_is_rebuilt_when_only_its_own_platform_changed(world):
    registry = world.registry()
    first = push_base(registry, (HOST, FOREIGN), 'tool', '1')
    changed = base_image('linux/arm/v7')
    changed.config |= {'architecture': FOREIGN.split('/')[1], 'variant': ''}
    second = push_index(registry, 'tool', '2', [base_image(HOST), changed])

    def config(tool):
        return {'werf.yaml': werf(stapel('app', 'scratch', **{
            'import': [{'from': tool, 'add': '/platform', 'to': '/tool', 'after': 'install'}]}))}

    project = world.project(config(first))
    world.build(project, f'--repo={registry.host}/shop', BOTH)
    project.write(config(second))
    project.commit()
    found = contents(registry, world.build(project, f'--repo={registry.host}/shop', BOTH))
    assert (found[HOST]['tool'], found[FOREIGN]['tool']) == (sha(f'{HOST}\n'), sha('linux/arm/v7\n'))


def test_a_base_without_the_platform_is_refused(world):
    registry = world.registry()
    single, index = base_image(HOST).push(registry, 'single', '1'), push_base(registry, [HOST])
    project = world.project({
        'werf.yaml': werf(image('single', 'Single'), image('index', 'Index'), stapel('stapel', single)),
        'Single': f'FROM {single}\nENV A=1\n', 'Index': f'FROM {index}\nENV A=1\n'})
    flag = f'--platform={FOREIGN}'
    world.fails(project, 'build', 'single', flag, says=['Single:1:1', f'{single} exists only for {HOST}'])
    world.fails(project, 'build', 'stapel', flag, says=['werf.yaml:', f'{single} exists only for {HOST}'])
    world.fails(project, 'build', 'index', flag, says=[FOREIGN, HOST])


@slow
def test_a_missing_emulator_is_reported_before_anything_is_built(world):
    registry = world.registry()
    base = push_base(registry)
    needs = [{'image': 'copied', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}]
    project = world.project({
        'werf.yaml': werf(image('copied', 'Copied'), image('app', 'Run', staged=True),
                          image('waits', 'Waits', dependencies=needs),
                          stapel('shell', base, shell={'install': 'true', 'setup': 'true'},
                                 git=[{'add': '/a', 'to': '/a'}]),
                          image('fixed', 'Fixed')),
        'Copied': f'FROM {base}\nCOPY a /a\n', 'Run': f'FROM {base}\nRUN true\nCOPY a /a\n',
        'Waits': 'ARG BASE\nFROM $BASE\nRUN true\n',
        'Fixed': f'FROM --platform={FOREIGN} {base} AS a\nRUN true\nFROM scratch\nCOPY --from=a /platform /\n', 'a': '1'})
    repo, bare = f'--repo={registry.host}/shop', without_qemu(world)
    for name, place, flags in [('app', 'Run:2:1', [BOTH]), ('waits', 'Waits:3:1', [BOTH]), ('shell', 'werf.yaml:', [BOTH]),
                               ('fixed', 'Fixed:2:1', [])]:
        world.fails(project, 'build', 'copied', name, repo, *flags, env=bare, says=[place, FOREIGN, 'qemu-user-static'])
        assert registry.tags('shop') == [], name

    # Cached commands need no emulator, and neither do the copies and patches on top of them.
    world.build(project, 'app', 'shell', repo, BOTH)
    project.write({'a': '2'})
    project.commit()
    run = world.build(project, 'app', 'shell', repo, BOTH, env=bare, store=world.path('empty'))
    assert [contents(registry, run, name)[FOREIGN]['a'] for name in ('app', 'shell')] == [sha('2')] * 2


def test_explain_shows_each_platform(world):
    registry = world.registry()
    project = world.project({'werf.yaml': werf(image('app', staged=True)), 'a': '1',
                             'Dockerfile': f'FROM {push_base(registry)}\nCOPY a /a\n'})
    world.build(project, BOTH)
    project.write({'a': '2'})
    project.commit()
    world.build(project)
    plan = json.loads(world.weft(project, 'explain', 'plan', '--json', BOTH).output)
    assert [(item['image'], item['platform'], item['state']) for item in plan[0]] == [
        ('app', HOST, 'reused'), ('app', FOREIGN, 'build')], plan
    why = json.loads(world.weft(project, 'explain', 'app/COPY1', '--json', BOTH).output)
    assert (why['platform'], why['comparison']) == (FOREIGN, 'changed'), why
    assert 'platform' not in json.loads(world.weft(project, 'explain', 'plan', '--json').output)[0][0]

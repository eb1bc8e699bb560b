"""The tags by which werf 3 finds an image. werf is not run: the digests are computed here by its formulas."""
import hashlib
import re

import images
from images import HandMade, entry, tar
from mesh_world import Mesh
from support.docker_world import NEVER
from support.repo_cleanup_world import Shop, built_tag, last_of_each_branch
from support.stapel_world import Executable, put, rebuilt, served, sha, stapel, started, tag
from tiers import quick
from world import image, werf

AMD, ARM, LFS = 'linux/amd64', 'linux/arm64', 'git-lfs-v1'
RANDOM = 'cat /proc/sys/kernel/random/uuid > /random'


def sha256(*words):
    return sha(':::'.join(words))


def sha3(*words):
    return hashlib.sha3_224(':::'.join(words).encode()).hexdigest()


def checksum(project, *paths):
    """werf 3's checksum of these entries of the commit."""
    rows = [project.git('ls-tree', 'HEAD', path).split() for path in sorted(paths)]
    return sha(''.join(f'{path}\0{name}{mode.zfill(7)}' for mode, _, name, path in rows))


def found(registry, digest):
    """The tag that werf takes."""
    tags = [name for name in registry.tags('shop') if re.fullmatch(digest[:56] + r'-\d{13}', name)]
    assert tags, f'{digest} has no tag'
    assert 'werf-stage-content-digest' in registry.config('shop', min(tags))['config']['Labels']
    return min(tags)


@quick
def test_werf_3_finds_each_kind_of_image(world):
    registry, base, repo = started(world)
    passed = [{'from': 'plain', 'after': 'setup', 'imports': [{'type': 'ImageName', 'targetEnv': 'PLAIN'}]}]
    project = world.project({'werf.yaml': werf(
        image('plain', final=False), image('staged', staged=True),
        stapel('app', 'plain', git=[{'add': '/src', 'to': '/app', 'excludePaths': 'notes'}], shell={'install': 'true'},
               dependencies=passed), version=3),
        'Dockerfile': f'FROM {base}\nCOPY src /src\n', 'src/a': 'a', 'src/notes': '', 'src/dir/b': 'b'})
    put(project.folder, 'src/tool', Executable(''))
    project.commit()
    run = world.build(project, repo)

    plain = sha3('2.0', AMD, 'dockerfile:' + sha256(base, 'COPY src /src', sha256(checksum(project, 'src')), LFS))
    mapping = sha256('own_own', '/app', 'src', '', 'notes', '', '', '', '', '', LFS)
    name = f'{registry.host}/shop:{found(registry, plain)}'
    app = sha3('2.0', AMD, 'baseImage:plain', f'dependency:plain:{plain}', f'dependencyValue:plain:ImageName::PLAIN:{name}',
               'from:' + sha256('plain'),
               'gitArchive:' + sha256(sha256(mapping, checksum(project, 'src/a', 'src/dir/b', 'src/tool'))),
               'install:' + sha256('true'),
               'dependenciesAfterSetup:' + sha256('Dependency', 'plain', 'DependencyImport',
                                                  sha256('Type', 'ImageName', 'TargetEnv', 'PLAIN')))
    assert found(registry, app) == tag(run), run
    assert f'PLAIN={name}' in registry.config('shop', tag(run))['config']['Env']
    assert found(registry, tag(run, 'staged')) == tag(run, 'staged') and rebuilt(run, 'staged')[-1] == 'anchor', run
    assert any(name.startswith('meta-') and name.endswith(tag(run)) for name in registry.tags('shop'))
    again = world.build(project, repo, '--check-built-images', store=world.path('empty'))
    assert [tag(again, name) for name in ('app', 'staged')] == [tag(run, name) for name in ('app', 'staged')]


def test_the_index_lists_anchors_with_their_compression_and_annotations(world):
    registry = world.registry()
    spec = {'manifest': {'annotations': {'a': 'b'}}}
    project = world.project({'Dockerfile': 'FROM scratch\nCOPY Dockerfile /\n', 'werf.yaml': werf(
        image('app', platform=[ARM, AMD]), image('zstd', compression={'format': 'zstd'}), image('noted', imageSpec=spec))})
    run = world.build(project, f'--repo={registry.host}/shop')
    stage = 'dockerfile:' + sha256('scratch', 'COPY Dockerfile /', sha256(checksum(project, 'Dockerfile')), LFS)
    assert tag(run) == sha3(*(found(registry, sha3('2.0', platform, stage)) for platform in (AMD, ARM))), run
    assert tag(run, 'zstd') == found(registry, sha3('2.0', AMD, 'layer-compression:v1=zstd', stage)), run
    assert {layer['mediaType'][-4:] for layer in registry.manifest('shop', tag(run, 'zstd'))[0]['layers']} == {'zstd'}
    assert registry.manifest('shop', found(registry, tag(run, 'noted')))[0]['annotations'] == {'a': 'b'}
    run = world.build(project, 'noted', f'--repo={registry.host}/shop', '--compression-format=zstd')
    manifest, _ = registry.manifest('shop', tag(run, 'noted'))
    assert rebuilt(run, 'noted') == ['anchor'] and manifest['annotations'] == {'a': 'b'}, run
    assert {layer['mediaType'][-4:] for layer in manifest['layers']} == {'zstd'}


def check_werf_gets_the_new_image(world, registry, base, flags):
    project = world.project({'Dockerfile': f'FROM {base}\nRUN <<END\n{RANDOM}\nEND\n',
                             'werf.yaml': werf(image('app'), stapel('top', 'app', shell={'install': 'true'}), version=3)})
    # werf's own stage is older than all others, and is not reused.
    digest = sha3('2.0', AMD, 'dockerfile:' + sha256(base, 'RUN <<END', LFS))
    HandMade([tar([entry('of-werf')])], {'Labels': {'werf': 'shop', 'werf-version': 'v3.17.2', 'werf-stage-content-digest': 'x'}}
             ).push(registry, 'shop', f'{digest}-1700000000000')

    def build(*more):
        """Returns the hash of the file that the step has written."""
        run = world.build(project, *flags, *more)
        assert [found(registry, tag(run, name)) for name in ('app', 'top')] == [tag(run, name) for name in ('app', 'top')], run
        assert tag(run).startswith(digest) and 'variant' not in run.errors, run
        [content] = {images.files(registry, 'shop', tag(run, name))['random'][-1] for name in ('app', 'top')}
        return content, run

    first, _ = build()
    second, run = build('--no-cache')
    assert 'misses a change' not in run.errors, run
    third, run = build()
    assert first != second == third and not rebuilt(run) + rebuilt(run, 'top'), run
    # werf's digest lacks the heredoc, so both commits have one anchor digest.
    project.write({'Dockerfile': f'FROM {base}\nRUN <<END\n{RANDOM}; true\nEND\n'})
    project.commit()
    changed, run = build()
    assert changed != second and 'misses a change' in run.errors, run
    project.git('checkout', '-q', 'HEAD~')
    back, run = build()
    assert back == second and rebuilt(run) == rebuilt(run, 'top') == ['anchor'], run
    assert not [name for name in registry.tags('shop') if name.endswith('-rejected')]


def test_werf_gets_the_new_image_after_no_cache(world):
    registry, base, repo = started(world)
    check_werf_gets_the_new_image(world, registry, base, [repo])


def test_werf_gets_the_new_image_of_a_mesh(world):
    mesh = Mesh(world, 'a')
    registry, base, flags = served(mesh)
    check_werf_gets_the_new_image(world, registry, base, [*flags, *mesh.flags(work=NEVER)])


def test_branches_with_the_same_files_keep_their_anchors(world):
    registry, base, repo = started(world)
    app = stapel('app', base, git=[{'to': '/app'}], shell={'install': 'true'}, imageSpec={'clearHistory': True})
    project = world.project({'werf.yaml': werf(app, stapel('top', 'app'), version=3)})
    start, tags = project.git('rev-parse', 'HEAD').strip(), {}
    for branch in 'topic', 'squashed':
        project.git('checkout', '-q', '-b', branch, start)
        project.write({'file': ''})
        project.commit(branch)
        run = world.build(project, repo)
        tags[branch] = [tag(run), tag(run, 'top')]
        assert [found(registry, each) for each in tags[branch]] == tags[branch] and 'misses' not in run.errors, run
    assert tags['topic'] != tags['squashed'] and not registry.config('shop', tag(run)).get('history')
    for branch, expected in tags.items():
        project.git('checkout', '-q', branch)
        run = world.build(project, repo, '--check-built-images')
        assert [tag(run), tag(run, 'top')] == expected, run


def test_two_images_with_one_anchor_digest_keep_their_tags(world):
    registry = world.registry()
    project = world.project({'werf.yaml': werf(image('a', 'a'), image('b', 'b'), image('twin', 'a'), version=3),
                             **{name: f'FROM scratch\nCOPY <<END /file\n{name}\nEND\n' for name in 'ab'}})
    runs = [world.build(project, f'--repo={registry.host}/shop', *flags) for flags in ([], [], ['--check-built-images'])]
    [(a, b, twin)] = {tuple(tag(run, name) for name in ('a', 'b', 'twin')) for run in runs}
    assert a[:56] == b[:56] and b != a == twin and "werf 3 can't tell the images" in runs[1].errors, runs
    assert [images.files(registry, 'shop', each)['file'][-1] for each in (a, b)] == [sha('a\n'), sha('b\n')]


def test_a_promotion_copies_the_anchor_from_a_secondary_repo(world):
    registry = world.registry()
    project = world.project({'werf.yaml': werf(image('app'), version=3), 'Dockerfile': 'FROM scratch\nCOPY Dockerfile /\n'})
    tested = world.build(project, f'--repo={registry.host}/tested')
    run = world.build(project, f'--repo={registry.host}/shop', f'--secondary-repo={registry.host}/tested',
                      '--require-built-images', store=world.path('release'))
    assert found(registry, tag(run)) == tag(tested), run


def check_promotion_writes_anchors(world, registry, *flags):
    project = world.project({'werf.yaml': werf(image('app', platform=[AMD, ARM])),
                             'Dockerfile': 'FROM scratch\nCOPY Dockerfile /\n'})
    flags = [f'--repo={registry.host}/shop', '--insecure-registry', *flags]
    world.build(project, *flags)
    world.fails(project, 'build', *flags, '--werf-version=3', '--check-built-images', says='/anchor is not in the repo')
    promoted = world.build(project, *flags, '--werf-version=3', '--require-built-images', store=world.path('release'))
    assert tag(promoted) == tag(world.build(project, *flags, '--werf-version=3', '--check-built-images')), promoted


def test_a_promotion_writes_missing_anchors(world):
    check_promotion_writes_anchors(world, world.registry())


def test_a_promotion_on_a_mesh_writes_missing_anchors(world):
    mesh = Mesh(world, 'a')
    check_promotion_writes_anchors(world, mesh.registry(), *mesh.flags(work=NEVER))


def test_a_cleanup_keeps_an_anchor_with_the_stages_below_it(world):
    shop = Shop(world, {'werf.yaml': '# werf-version: 3\n' + last_of_each_branch()})
    old, listed, new = shop.release(), shop.release(), shop.release()
    replaced, new = new, built_tag(shop.build('--no-cache'))
    keep_list = world.path('keep')
    with open(keep_list, 'w') as file:
        file.write(listed + '\n')
    shop.cleanup(f'--keep-list={keep_list}')
    assert {listed, new} <= shop.stages() and old not in shop.stages(), shop.run
    assert found(shop.registry, replaced) == new
    shop.check_builds_nothing('main', 'main~')

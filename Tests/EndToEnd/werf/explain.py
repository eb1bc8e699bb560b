"""`weft explain` as a dry run: it sees what a build would see, fails where a build would miss a source, and changes nothing."""
import json
import os

from mesh_world import Mesh
from tiers import quick, slow
from world import SHELL, busybox, image, werf

ON_BASE = [{'image': 'base', 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BASE'}]}]
# Instructions of an unstaged image, and the source that a build misses.
SOURCES = [
    ('COPY nothing /', 'nothing'),
    ('COPY file nothing /to/', 'nothing'),
    ('ADD dir/nothing /', 'dir/nothing'),
    ('COPY ignored /', 'ignored'),
    ('COPY file/below /', 'file/below'),
    ('COPY links/dangling /', 'links/dangling'),
    ('COPY links/dang* /to/', 'links/dang*'),
    ('COPY links/loop /', 'links/loop'),
    ('COPY links/behind-file /', 'links/behind-file'),
    ('COPY nothing/* /to/', 'nothing/*'),
    ('COPY file/* /to/', 'file/*'),
    ('COPY --parents dir/nothing /to/', 'dir/nothing'),
    ('COPY --parents nothing/./* /to/', 'nothing/./*'),
    ('RUN --mount=type=bind,source=nothing,target=/in true', '/nothing'),
    ('COPY nothing* /to/', None),
    ('COPY */nothing /to/', None),
    ('COPY . links dir/ /to/', None),
    ('COPY links/to-* /to/', None),
    ('COPY links/to-dir/inner links/to-dir/* /to/', None),
    ('COPY --parents links/dangling nothing/* dir/./inner /to/', None),
    ('RUN --mount=type=bind,source=links/to-dir,target=/in --mount=type=bind,target=/all true', None),
    ('COPY nothing /\nFROM scratch\nCOPY file /', None),
]


def planned(run):
    """The images of `explain plan --json` by name."""
    return {entry['image']: entry for images in json.loads(run.output) for entry in images}


def fates(entry):
    return [stage['fate'] for stage in entry['stages'] if stage['number'] > 0 and stage['work'] != 'base']


@slow
def test_a_missing_source_is_reported_exactly_where_a_build_fails(world):
    files = {'busybox': busybox(), 'file': 'a', 'ignored': 'b', 'dir/inner': 'c', 'links/plain': 'd',
             '.dockerignore': 'ignored\n'}
    files |= {f'Dockerfile.{number}': f'{SHELL}{text}\n' for number, (text, _) in enumerate(SOURCES)}
    files['werf.yaml'] = werf(*[image(f'case{number}', f'Dockerfile.{number}') for number in range(len(SOURCES))])
    project = world.project(files)
    for name, target in {'dangling': 'nowhere', 'loop': 'loop', 'to-dir': '../dir', 'behind-file': 'plain/../plain'}.items():
        os.symlink(target, f'{project.folder}/links/{name}')
    project.commit()

    run = world.fails(project, 'explain', 'plan', '--json')
    images = planned(run)
    for number, (text, source) in enumerate(SOURCES):
        missing = [path for stage in images[f'case{number}']['stages'] for path in stage.get('missingSources', [])]
        assert missing == ([source] if source else []), f'{text}: {missing}'
        assert (f'Dockerfile.{number}:4' in run.errors) == bool(source), f'{text}: {run}'
        built = world.run(project, 'build', f'case{number}')
        assert (built.code != 0) == bool(source), f'{text}: {built}'

    for command in ('plan', 'graph', 'digests', 'stage'):
        world.fails(project, 'explain', command, 'case0', says=['Dockerfile.0:4', '"nothing" not found in the build context'])
    assert 'fails' in world.run(project, 'explain', 'plan', 'case0').output
    assert json.loads(world.run(project, 'explain', 'case0', '--json').output)['missingSources'] == ['nothing']
    world.weft(project, 'explain', 'plan', f'case{len(SOURCES) - 1}')


def test_a_missing_source_of_a_staged_image_is_an_error(world):
    project = world.project({'Dockerfile': 'FROM scratch\nCOPY nothing /\n', 'werf.yaml': werf(image('app', staged=True))})
    world.fails(project, 'explain', 'plan', says=['Dockerfile:2', 'nothing'])


def test_the_plan_has_the_steps_that_a_node_cached_and_changes_no_repo(world):
    mesh = Mesh(world, 'a')
    registry = mesh.registry()
    flags = [*mesh.flags(), f'--repo={registry.host}/shop', '--insecure-registry']
    project = world.project({'busybox': busybox(), 'Dockerfile': SHELL + 'RUN echo a > /a\n', 'werf.yaml': werf(image('app'))})
    world.build(project, *flags)
    project.write({'Dockerfile': SHELL + 'RUN echo a > /a\nRUN echo b > /b\n'})
    project.commit()
    tags, started = registry.tags('shop'), mesh['a'].titles()

    def plan(*flags):
        return fates(planned(world.weft(project, 'explain', 'plan', '--json', *flags, store=world.path('other')))['app'])

    assert plan(*flags[1:]) == ['run'] * 4
    assert plan(*flags) == ['remembered'] * 3 + ['run']
    assert registry.tags('shop') == tags and mesh['a'].titles() == started
    world.build(project, *flags, store=world.path('other'))
    assert len(mesh['a'].titles()) == len(started) + 1


def test_a_base_is_read_from_the_secondary_repo_that_has_it(world):
    registry = world.registry()
    own, other = f'{registry.host}/own', f'{registry.host}/other'
    project = world.project({
        'file': 'a', 'Dockerfile': 'FROM scratch\nCOPY file /\n', 'Dockerfile.top': 'ARG BASE\nFROM $BASE\nCOPY file /top\n',
        'werf.yaml': werf(image('base'), image('top', 'Dockerfile.top', dependencies=ON_BASE),
                          image('staged', 'Dockerfile.top', staged=True, dependencies=ON_BASE))})
    world.build(project, 'base', store=world.path('local'))
    world.build(project, 'base', f'--repo={other}')
    for store, flags in (('local', [f'--repo={own}']), ('one', [f'--repo={own}-2', f'--secondary-repo={other}']),
                         ('two', [f'--secondary-repo={other}'])):
        options = {'store': world.path(store)}
        images = planned(world.weft(project, 'explain', 'plan', '--json', *flags, **options))
        assert [images[name]['state'] for name in ('base', 'top', 'staged')] == ['reused', 'build', 'build'], images
        if flags[0].startswith('--repo'):
            assert not registry.tags(flags[0].rpartition('/')[2])
        built = world.build(project, *flags, **options).report['Images']
        assert all(built[name]['DockerTag'].startswith(images[name]['digest']) for name in images), (built, images)

    # The record of a stage on that base is the same wherever the base lies.
    base = registry.stages('own-2')[images['base']['digest']][0]
    registry.delete_manifest('own-2', registry.digests('own-2')[base])
    flags = [f'--repo={own}-2', f'--secondary-repo={other}']
    images = planned(world.weft(project, 'explain', 'plan', '--json', *flags, store=world.path('three')))
    assert {entry['state'] for entry in images.values()} == {'reused'}, images


@quick
def test_a_change_outside_the_digest_is_traced_to_its_step(world):
    text = 'FROM scratch\nCOPY file /\nENV SEARCH=/opt:${}\nLABEL middle=1\nLABEL last=1\n'
    project = world.project({'file': 'a', 'script': 'b', 'Dockerfile': text.format('PAHT'),
                             'Staged': 'FROM scratch\nCOPY file /\nCOPY script /\nLABEL middle=1\nLABEL last=1\n',
                             'werf.yaml': werf(image('app'), image('staged', 'Staged', staged=True))})

    def edit(variable, mode):
        project.write({'Dockerfile': text.format(variable)})
        os.chmod(f'{project.folder}/script', mode)
        project.commit()

    def explained(name):
        return json.loads(world.weft(project, 'explain', name, '--json').output)

    def check_changed(outcome):
        for name, cause in (('app', 'app/ENV2'), ('staged', 'staged/COPY2')):
            whole = explained(name)
            assert whole['digest'] == whole['oldDigest'] and whole['comparison'] == 'changed', whole
            assert outcome in whole['outcome'] and whole['changes'][-1]['label'] == "inputs outside werf's digest", whole
            assert [below['stage'] for below in whole['below']] == [cause], whole

    world.build(project)
    edit('PATH', 0o755)
    check_changed("inputs outside werf's digest differ")
    assert 'have not changed' not in world.weft(project, 'explain', 'app').output
    world.build(project)
    assert [explained(name)['comparison'] for name in ('app', 'staged')] == ['same', 'same']
    # The first variant is a cache hit, and still differs from the last build.
    edit('PAHT', 0o644)
    check_changed('reused')
    world.build(project)
    assert [explained(name)['comparison'] for name in ('app', 'staged')] == ['same', 'same']
